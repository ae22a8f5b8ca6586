package match

// Ignored is why a process is ignored, whether or not it matches. It is empty for all others.
type Ignored string

// Reasons for ignoring a process.
const (
	IgnoredSelf         Ignored = "the agent itself"
	IgnoredZombie       Ignored = "a zombie: it has ended"
	IgnoredKernelThread Ignored = "a kernel thread"
	IgnoredKernelHelper Ignored = "a user-mode helper of the kernel, whose arguments may contain text from a pod"
	IgnoredPod          Ignored = "a process of one of the cluster's pods"
	IgnoredMachinery    Ignored = "a component of the node, such as the kubelet"
	IgnoredUpdates      Ignored = "an update service of the system"
	IgnoredAvahi        Ignored = "the system's avahi service, whose arguments show the host name"
)

// Verdict is the decision about one process.
type Verdict struct {
	// Rule is the entry that the process matches, if Fits is true.
	Rule Rule
	Fits bool
	// Ignored is why the process is ignored, or empty.
	Ignored Ignored
}

// Fires reports whether the process makes the machine leave the cluster.
func (v Verdict) Fires() bool { return v.Fits && v.Ignored == "" }

// Judge returns the verdict on p.
func (m *Matcher) Judge(p Process) Verdict {
	rule, fits := m.rule(p)
	return Verdict{Rule: rule, Fits: fits, Ignored: ignored(p)}
}

func ignored(p Process) Ignored {
	switch {
	case p.Self:
		return IgnoredSelf
	case p.Ended:
		return IgnoredZombie
	case p.KernelThread:
		return IgnoredKernelThread
	case p.KernelHelper:
		return IgnoredKernelHelper
	case p.Vantage.pod(p.Cgroups):
		return IgnoredPod
	case p.Vantage.machinery(p.Comm, p.Cgroups):
		return IgnoredMachinery
	case p.Vantage.inSystemUnit(p.Cgroups, updateUnit.MatchString):
		return IgnoredUpdates
	case p.Vantage.inSystemUnit(p.Cgroups, isAvahi):
		return IgnoredAvahi
	}
	return ""
}
