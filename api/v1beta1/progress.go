package v1beta1

// ConditionAwaitingProgress, present while true: the machine waits, and neither its owner, a host
// that is off nor an operator's setting explains the wait. This is normal while a machine joins or
// leaves. If it lasts, the machine is reported as needing a person. The reason is ReasonHostUnfit,
// ReasonAddressInUse, or a reason of Ready, ShuttingDown or AgentReady.
const ConditionAwaitingProgress = "AwaitingProgress"

// ReasonHostUnfit is the reason of the condition AwaitingProgress while the host refuses to join for a
// cause that does not end by itself, such as a full disk. Ready then has ReasonHostRefuses.
const ReasonHostUnfit = "HostUnfit"

// ConditionHostUnfit, present while true: the host has refused to join for such a cause, and no later
// attempt has passed that check. The condition stays while the host is off or the schedule is closed,
// and ends when the machine is disabled or gets another address. Its reason is ReasonHostRefuses,
// or ReasonHostKeyMismatch if the host has proved another SSH host key than the recorded one. That also
// ends when HostKeyAnnotation changes.
const ConditionHostUnfit = "HostUnfit"
