package check

import (
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"
)

// cluster is the management cluster or a child cluster.
type cluster struct {
	api kubernetes.Interface
	// child is the name of a child cluster, and lent has the names of its lent Nodes.
	child string
	lent  []string
}

func (c cluster) title() string {
	if c.child == "" {
		return "the management cluster"
	}
	return "cluster " + c.child
}

// command returns the next step for a command that has to be run on this cluster.
func (c cluster) command(text string) string {
	if c.child == "" {
		return text
	}
	return forChild + text + childKubeconfig
}

// unchecked takes into account that the rights on a child cluster are not the user's.
func (c cluster) unchecked(kinds string, err error) []Finding {
	if c.child == "" || !apierrors.IsForbidden(err) {
		return unchecked(kinds+" of "+c.title(), err)
	}
	return warning("not checked: the kubeconfig of "+c.title()+" has no permission to read "+kinds, c.command("kubectl get -A "+strings.ToLower(kinds)))
}
