package cli

import (
	"context"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/agent/desk"
)

func (env Env) desk() desk.Host {
	return desk.Host{Root: env.Root, Bus: env.Getenv("DBUS_SYSTEM_BUS_ADDRESS")}
}

func readDesk(ctx context.Context, env Env) desk.Presence {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	return env.desk().Presence(ctx)
}

const toleratedNote = "all sessions are locked, so programs that were running when the machine joined are ignored until a session is unlocked"

// deskIsFree decides like the check before a join. The guard asks `check` while the agent has failed.
func deskIsFree(ctx context.Context, env Env, file config.Snapshot) bool {
	return file.LendWhileLocked && readDesk(ctx, env).State == desk.Locked
}

// describeDesk returns what logind reports, and what follows from it.
func describeDesk(p desk.Presence, lendWhileLocked bool) string {
	programs, sleep := "listed programs trigger a reclaim", "the machine may suspend"
	if lendWhileLocked && p.State == desk.Locked {
		programs = "listed programs that were running when the machine joined are ignored"
	}
	switch {
	case p.OnBattery:
		sleep += ", because it runs on battery"
	case p.HasBattery:
		sleep += ", because it has a battery"
	case p.StaysAwake():
		sleep = "the machine stays awake while it is lent"
	}
	return p.String() + "; " + programs + "; " + sleep
}
