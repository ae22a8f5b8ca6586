package reclaim

// ConfigLendWhileLocked is a line of reclaim.toml that stands for spec.lendWhileLocked. It is a
// comment, so that the shell tool can read the file. That tool requests the removal as soon as it
// finds a listed program.
const ConfigLendWhileLocked = "# lend-while-locked: true"

// Reasons of a request with spec.lendWhileLocked, when the owner returns to a listed program that
// was left running.
const (
	// ReasonUnlocked means that a local session was unlocked, or a new one was opened.
	ReasonUnlocked = "desk-in-use: unlocked session"
	// ReasonRemoteLogin means that the user of a local session has logged in over the network.
	ReasonRemoteLogin = "desk-in-use: remote login"
)
