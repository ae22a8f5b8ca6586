// Package desk finds out from systemd-logind whether the owner is at the workstation, and keeps a
// lent one from suspending while the owner is away. desk.sh of package hostscripts has the same
// rules for the check before a join.
package desk

import (
	"slices"
	"strings"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Session has the properties of an org.freedesktop.login1.Session.
type Session struct {
	// User is the name of the account.
	User string
	// Class begins with "user" for a person. A login screen, cron and a user's systemd have others.
	Class string
	// Host is where a remote login comes from.
	Host   string
	Remote bool
	// Closing is true after the logout, while processes of the session remain.
	Closing bool
	Locked  bool
	Idle    bool
	// Nested is true for a shell that was opened as another user, as with sudo. The session in which
	// it was opened counts in its place.
	Nested bool
}

// Login is the SSH login of k0smotron at the join. It logs in again for the clean-up.
type Login struct{ User, Host string }

// State is a summary of all sessions. Its text is for the owner.
type State string

// The states. Only in Locked does a listed program that already runs not count.
const (
	Locked      State = "all sessions are locked"
	Unlocked    State = "a session is unlocked, or its screen locker does not set LockedHint"
	RemoteLogin State = "a user is logged in over the network"
	NoSessions  State = "logind has no session of a user"
	Unknown     State = "logind does not answer"
)

// Presence is what logind reports about the owner.
type Presence struct {
	State State `json:"state"`
	// Error is the cause of Unknown.
	Error string `json:"error,omitempty"`
	// Away is true if every session is locked or idle, or there is none.
	Away       bool `json:"away"`
	HasBattery bool `json:"hasBattery"`
	// OnBattery is also true while an uninterruptible power supply discharges.
	OnBattery bool `json:"onBattery"`
}

// PresenceOf summarizes sessions.
func PresenceOf(sessions []Session, provider Login) Presence {
	var local, remote []Session
	for _, s := range sessions {
		switch {
		case s.Closing || !strings.HasPrefix(s.Class, "user"):
		case s.Remote:
			remote = append(remote, s)
		case !s.Nested:
			local = append(local, s)
		}
	}
	loggedIn := slices.ContainsFunc(remote, func(s Session) bool { return mayBeOwner(s, local, provider) })
	inUse := slices.ContainsFunc(local, func(s Session) bool { return !s.Locked && !s.Idle })
	p := Presence{State: Locked, Away: !loggedIn && !inUse}
	switch {
	case slices.ContainsFunc(local, func(s Session) bool { return !s.Locked }):
		p.State = Unlocked
	case loggedIn:
		p.State = RemoteLogin
	case len(local) == 0:
		p.State = NoSessions
	}
	return p
}

// mayBeOwner reports whether a remote login may be that of the owner, and not of a backup or of
// k0smotron. The owner is a user with a local session, or any user if there is none.
func mayBeOwner(login Session, local []Session, provider Login) bool {
	if len(local) == 0 {
		return login.User != provider.User
	}
	// The owner may use the same account as k0smotron. Then only the address distinguishes them.
	seated := slices.ContainsFunc(local, func(s Session) bool { return s.User == login.User })
	return seated && provider != Login{login.User, login.Host}
}

// StaysAwake reports whether a lent host is kept from suspending. A laptop never is, because under
// KDE the lock would also keep it running when its lid is closed.
func (p Presence) StaysAwake() bool { return p.Away && !p.HasBattery && !p.OnBattery }

// Reason returns the reason of a request for a program that was tolerated until now. It is empty
// without an unlock or a login.
func (p Presence) Reason() string {
	return map[State]string{Unlocked: reclaim.ReasonUnlocked, RemoteLogin: reclaim.ReasonRemoteLogin}[p.State]
}

// String returns the state with its cause.
func (p Presence) String() string {
	if p.Error != "" {
		return string(p.State) + ": " + p.Error
	}
	return string(p.State)
}
