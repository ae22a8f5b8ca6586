// Package waking decides when a host is sent Wake-on-LAN packets. It does no I/O.
// docs/guides/wake-on-lan.md explains the rules.
package waking

import "time"

const (
	// switchedOffDelay is how long a host is left off, because its owner may still be in the room. It
	// doubles each time a host that was woken goes off again.
	switchedOffDelay, maxSwitchedOffDelay = 10 * time.Minute, 4 * time.Hour
	// firstBackoff follows the first attempt. It doubles with each further one.
	firstBackoff = 2 * time.Minute
	// failedAttempts is the number of attempts without an answer that sets Record.Failed.
	failedAttempts = 3
	// seriesAttempts is the number of attempts from which longBackoff follows each.
	seriesAttempts = 6
	// longBackoff also follows a refusal. It ends before the next night of a daily schedule.
	longBackoff = 12 * time.Hour
	// settledDelay is how long a Node has to be Ready until earlier wakes no longer count.
	settledDelay = time.Hour
	// blockedInterval is the interval at which an attempt is retried that other machines have delayed.
	blockedInterval = 30 * time.Second
)

// Refusal is why a host has refused its last join.
type Refusal int

const (
	// NoRefusal means that no join has been refused.
	NoRefusal Refusal = iota
	// Busy is a listed program, or another cause that can end without the owner's decision.
	Busy
	// Keep is the file /etc/5spot/keep, or an unknown cause, which may be that file.
	Keep
)

// Facts are what is known about a host now.
type Facts struct {
	// Due reports whether the host would be lent if it were on.
	Due bool
	// SpecChanged reports whether the ScheduledMachine is new or has just been edited.
	SpecChanged bool
	// Answers and Silent are the result of a probe. Without one, both are false.
	Answers, Silent bool
	// SilentSince is when its kubelet stopped reporting, and ReadySince when its Node became Ready.
	// Each is zero if it does not apply.
	SilentSince, ReadySince time.Time
	// Refusal only counts while the host answers.
	Refusal Refusal
	// Joined reports whether the host has accepted the join of its present Machine.
	Joined bool
	// Resumed reports whether a user has ended the refusal that has Record.Kept, or its unknown cause has
	// turned out not to be /etc/5spot/keep.
	Resumed bool
	// Corrected reports whether a user has ended the cause of a refusal that is Busy.
	Corrected bool
	// HeldElsewhere reports whether another ScheduledMachine keeps the host for its owner.
	HeldElsewhere bool
	// QueueFull reports whether the host would wait so long for its join that it could fall asleep.
	QueueFull bool
	// ProtectionUnread reports whether the child cluster's protection of the owner could not be read yet.
	ProtectionUnread bool
}

// Record is what has to be stored between two decisions. The zero value means no history.
type Record struct {
	// NextAt is the time of the next attempt or, with Refused, the end of the refusal.
	NextAt time.Time
	// Attempts counts the attempts since the host last answered, and Woken those that it has answered.
	Attempts, Woken int32
	// Refused reports whether a refusal has ended the waking. With Kept, time does not end it.
	Refused, Kept bool
	// Failed reports whether the host has not answered failedAttempts attempts.
	Failed bool
}

// Decision is what follows from the Facts.
type Decision struct {
	Record Record
	// Send reports whether packets are sent now. Store the Record first.
	Send bool
	// RequeueAt is when to decide again if no fact changes, or zero.
	RequeueAt time.Time
}

// Decide returns the decision for one host. The first case that applies wins.
func Decide(f Facts, r Record, now time.Time) Decision {
	r = r.expire(f, now).learn(f, now)
	switch {
	case r.Woken > 0 && !f.ReadySince.IsZero():
		return Decision{Record: r, RequeueAt: f.ReadySince.Add(settledDelay)}
	case !f.Due, !f.Silent, r.Refused:
		return Decision{Record: r, RequeueAt: r.NextAt}
	case r.NextAt.IsZero():
		r.NextAt = firstAttempt(f, r, now)
	}
	switch {
	case now.Before(r.NextAt):
		return Decision{Record: r, RequeueAt: r.NextAt}
	case f.HeldElsewhere, f.QueueFull, f.ProtectionUnread:
		return Decision{Record: r, RequeueAt: now.Add(blockedInterval)}
	}
	r.Failed = r.Failed || r.Attempts >= failedAttempts
	r.Attempts++
	r.NextAt = now.Add(backoff(r.Attempts))
	return Decision{Record: r, Send: true, RequeueAt: r.NextAt}
}

// expire removes what no longer counts. A closed schedule ends neither a refusal nor a backoff, because
// one that follows the work may close several times in a night.
func (r Record) expire(f Facts, now time.Time) Record {
	passed := !r.NextAt.IsZero() && !now.Before(r.NextAt)
	switch {
	case r.Refused && f.Joined:
		r = Record{Woken: r.Woken}
	case r.Refused && passed, r.Kept && f.Resumed, r.Refused && !r.Kept && f.Corrected:
		r = Record{}
	case !f.Due && passed:
		r.NextAt = time.Time{}
	}
	settled := !f.ReadySince.IsZero() && now.Sub(f.ReadySince) >= settledDelay
	if settled || !f.Due {
		r.Woken = 0
	}
	return r
}

// learn adds the host's answer. A change of the spec starts the attempts again.
func (r Record) learn(f Facts, now time.Time) Record {
	if f.Answers && !r.Refused {
		if r.Attempts > 0 && !r.NextAt.IsZero() {
			r.Woken++
		}
		// Without a wake, it is an owner who works late, and who may close the program and switch off.
		r = Record{Woken: r.Woken, Refused: f.Refusal == Busy && r.Woken > 0}
	}
	switch {
	case f.Answers && f.Refusal == Keep:
		return Record{Refused: true, Kept: true}
	case r.Refused && !r.Kept && r.NextAt.IsZero():
		r.NextAt = now.Add(longBackoff)
	case f.SpecChanged && r.Attempts > 0:
		r.Attempts, r.NextAt = 0, time.Time{}
	}
	return r
}

func firstAttempt(f Facts, r Record, now time.Time) time.Time {
	if f.SpecChanged {
		return now
	}
	since := now
	if r.Woken == 0 && !f.SilentSince.IsZero() && f.SilentSince.Before(now) {
		since = f.SilentSince
	}
	return since.Add(min(doubled(switchedOffDelay, r.Woken), maxSwitchedOffDelay))
}

// backoff returns the time between an attempt and the next one.
func backoff(attempts int32) time.Duration {
	if attempts >= seriesAttempts {
		return longBackoff
	}
	return doubled(firstBackoff, attempts-1)
}

func doubled(first time.Duration, times int32) time.Duration { return first << min(max(times, 0), 16) }
