package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"5spot.finos.org/node-reclaim/agent/apiclient"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// readTimeout leaves a terminating pod enough time to uninstall the agent.
const readTimeout = 10 * time.Second

// meta has the fields of an object's metadata that the installer uses.
type meta struct {
	UID               string            `json:"uid"`
	Generation        int64             `json:"generation"`
	Labels            map[string]string `json:"labels"`
	DeletionTimestamp *string           `json:"deletionTimestamp"`
}

// Read reads all three objects. One that cannot be read keeps its last known state, and Fault has
// the cause.
func (c *Cluster) Read(ctx context.Context) View {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	fault := errors.Join(c.readNode(ctx), c.readDaemonSet(ctx), c.readConfigMap(ctx))
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.view
	v.Fault = fault
	return v
}

func (c *Cluster) readNode(ctx context.Context) error {
	var n struct {
		Metadata meta `json:"metadata"`
		Status   struct {
			NodeInfo struct {
				MachineID string `json:"machineID"`
			} `json:"nodeInfo"`
		} `json:"status"`
	}
	err := c.api.Get(ctx, "/api/v1/nodes/"+c.opts.NodeName, &n)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case apiclient.IsAbsent(err):
		c.setNodeAbsent()
	case err != nil:
		return fmt.Errorf("reading Node %s: %w", c.opts.NodeName, err)
	default:
		c.view.Node = Node{Presence: Present, At: c.opts.Clock.Now(), UID: n.Metadata.UID, Labels: n.Metadata.Labels, MachineID: n.Status.NodeInfo.MachineID}
	}
	return nil
}

func (c *Cluster) setNodeAbsent() {
	now := c.opts.Clock.Now()
	since := now
	if c.view.Node.Presence == Absent {
		since = c.view.Node.AbsentSince
	}
	c.view.Node = Node{Presence: Absent, At: now, AbsentSince: since}
}

func (c *Cluster) readDaemonSet(ctx context.Context) error {
	var d struct {
		Metadata meta `json:"metadata"`
		Spec     struct {
			Template struct {
				Spec struct {
					NodeSelector map[string]string `json:"nodeSelector"`
				} `json:"spec"`
			} `json:"template"`
		} `json:"spec"`
	}
	err := c.api.Get(ctx, "/apis/apps/v1/namespaces/"+c.opts.Namespace+"/daemonsets/"+c.opts.DaemonSet, &d)
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.opts.Clock.Now()
	switch {
	case apiclient.IsAbsent(err):
		c.view.DaemonSet = DaemonSet{Presence: Absent, At: now}
	case err != nil:
		return fmt.Errorf("reading DaemonSet %s/%s: %w", c.opts.Namespace, c.opts.DaemonSet, err)
	default:
		c.view.DaemonSet = DaemonSet{Presence: Present, At: now, UID: d.Metadata.UID, Generation: d.Metadata.Generation,
			Deleting: d.Metadata.DeletionTimestamp != nil, NodeSelector: d.Spec.Template.Spec.NodeSelector}
	}
	return nil
}

func (c *Cluster) readConfigMap(ctx context.Context) error {
	var m struct {
		Data map[string]string `json:"data"`
	}
	name := reclaim.ConfigMapName(c.opts.NodeName)
	err := c.api.Get(ctx, "/api/v1/namespaces/"+reclaim.Namespace+"/configmaps/"+name, &m)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case apiclient.IsAbsent(err):
		c.view.ConfigMap = ConfigMap{Presence: Absent, At: c.opts.Clock.Now()}
	case err != nil:
		return fmt.Errorf("reading ConfigMap %s/%s: %w", reclaim.Namespace, name, err)
	default:
		text, has := m.Data[reclaim.ConfigKey]
		c.view.ConfigMap = ConfigMap{Presence: Present, At: c.opts.Clock.Now(), Text: text, HasKey: has}
	}
	return nil
}
