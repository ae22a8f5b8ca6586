package agentconfig

import (
	"fmt"
	"sync"

	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// list is the agent's configuration from spec.killIfCommands.
type list struct {
	config reclaim.Config
	// text is reclaim.toml. hash is of config, as the agent reports it, textHash is of text.
	text, hash, textHash string
	// faults name the invalid entries. The others are in config.
	faults []string
	// doubt names the first valid entry that is probably a mistake.
	doubt string
}

// newList converts a spec. The CRD rejects invalid entries, but older objects may have them.
func newList(sm *v1beta1.ScheduledMachine) (list, error) {
	var l list
	for i, entry := range sm.Spec.KillIfCommands {
		if err := reclaim.CheckEntry(entry); err != nil {
			l.faults = append(l.faults, fmt.Sprintf("spec.killIfCommands[%d]: %s", i, reclaim.CleanReason(err.Error())))
		} else if doubt := reclaim.Doubt(entry); doubt != "" && l.doubt == "" {
			l.doubt = fmt.Sprintf("spec.killIfCommands[%d]: %s", i, reclaim.CleanReason(doubt))
		}
	}
	l.config = reclaim.ConfigFor(sm.Spec.KillIfCommands)
	l.hash = l.config.Hash()
	toml, err := l.config.Encode()
	var options string
	if sm.Spec.LendWhileLocked {
		options = reclaim.ConfigLendWhileLocked + "\n"
	}
	l.text = fmt.Sprintf(reclaim.ConfigHeader+"%s/%s. Change it there: an edit here is overwritten.\n%s%s",
		sm.Namespace, sm.Name, options, toml)
	l.textHash = childcluster.HashText(l.text)
	return l, err
}

// validEntries returns a sentence about the entries that are not in faults.
func (l list) validEntries() string {
	if l.config.Inert() {
		return "No entry is in force, so the owner cannot reclaim the machine by starting a program"
	}
	return "All other entries are in force"
}

// lists caches the lists of all machines. Each change of one machine triggers a pass over its
// cluster, and most of its cost would be to encode the lists of all others again.
type lists struct {
	mu sync.Mutex
	of map[childcluster.ClusterKey]map[types.UID]remembered
}

type remembered struct {
	generation int64
	list       *list
}

// get returns the lists of the machines of a cluster that have killIfCommands, and forgets all
// other machines of that cluster.
func (l *lists) get(key childcluster.ClusterKey, machines []*v1beta1.ScheduledMachine) (map[types.UID]remembered, error) {
	l.mu.Lock()
	before := l.of[key]
	l.mu.Unlock()
	now := map[types.UID]remembered{}
	for _, sm := range machines {
		if len(sm.Spec.KillIfCommands) == 0 {
			continue
		}
		if known, is := before[sm.UID]; is && known.generation == sm.Generation {
			now[sm.UID] = known
			continue
		}
		made, err := newList(sm)
		if err != nil {
			return nil, err
		}
		now[sm.UID] = remembered{sm.Generation, &made}
	}
	l.keep(key, now)
	return now, nil
}

func (l *lists) keep(key childcluster.ClusterKey, now map[types.UID]remembered) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.of == nil {
		l.of = map[childcluster.ClusterKey]map[types.UID]remembered{}
	}
	if l.of[key] = now; len(now) == 0 {
		delete(l.of, key)
	}
}
