package k0smotron

import (
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

const (
	// messageDelay is how long FailureMessage waits for the field failureMessage. k0smotron writes it in a
	// second request, after the condition.
	messageDelay = 10 * time.Second
	// conditionPrefix begins a failure message that is the text of the condition.
	conditionPrefix = "BootstrapExecSucceeded is False: "
	// exitedWith precedes the exit status of a command in a failure message.
	exitedWith = "Process exited with status "
)

// FailureMessage returns k0smotron's message about the last failed attempt to join the host of a
// RemoteMachine, or "". k0smotron has deprecated the field failureMessage. Without that field, the
// message is that of the condition BootstrapExecSucceeded.
func FailureMessage(remoteMachine *unstructured.Unstructured, now time.Time) string {
	message, _, _ := unstructured.NestedString(remoteMachine.Object, "status", "deprecated", "v1beta1", "failureMessage")
	if message == "" {
		message, _, _ = unstructured.NestedString(remoteMachine.Object, "status", "failureMessage") // v1beta1
	}
	if message != "" || remoteMachine.GetDeletionTimestamp() != nil {
		return message // a deletion removes the field, but not the condition
	}
	return conditionFailure(remoteMachine, now)
}

func conditionFailure(remoteMachine *unstructured.Unstructured, now time.Time) string {
	field, _, _ := unstructured.NestedFieldNoCopy(remoteMachine.Object, "status", "conditions")
	conditions, _ := field.([]any)
	for _, entry := range conditions {
		if c, _ := entry.(map[string]any); c["type"] == "BootstrapExecSucceeded" && c["status"] == "False" {
			message, _ := c["message"].(string)
			changed, _ := c["lastTransitionTime"].(string)
			if since, err := time.Parse(time.RFC3339, changed); err == nil && now.Sub(since) >= messageDelay {
				return conditionPrefix + message
			}
		}
	}
	return ""
}

// exitStatus returns the status of the command in a failure message, or 0.
func exitStatus(failureMessage string) int {
	_, after, _ := strings.Cut(failureMessage, exitedWith)
	status, _ := strconv.Atoi(after[:len(after)-len(strings.TrimLeft(after, "0123456789"))]) // 0 without digits
	return status
}

// ExplainFailure returns the likely cause of a failed join and the next command, from the failure
// message of its RemoteMachine. That message does not name the command. None of it is copied, because
// it can have text from the host, and change with each attempt.
func ExplainFailure(namespace, failureMessage string) string {
	const withoutInternet = "If the host has no Internet access, set downloadURL or preInstalledK0s in spec.bootstrapSpec.spec"
	if cause := explainInvalidFile(failureMessage); cause != "" {
		return cause
	}
	status := exitStatus(failureMessage)
	if cause := explainAddress(namespace, status); cause != "" {
		return "The Node gets no dedicated IP: " + cause
	}
	switch status {
	case hostscripts.StatusNoDownload:
		return "k0s cannot be downloaded: the host cannot reach the download server. " + withoutInternet +
			". On the host, try: curl -IL https://get.k0s.sh (or the downloadURL)"
	case 22: // of curl, also in the installer of k0s
		return "k0s probably cannot be downloaded: a command ended with curl's status 22, which means an HTTP error such as 404. " +
			"Check that spec.machineTemplate.version is a k0s release (a version in spec.bootstrapSpec.spec overrides it). " +
			"Correct downloadURL if it is set. On the host, try: curl -fIL URL"
	case 23: // of curl
		return "k0s probably cannot be downloaded: a command ended with curl's status 23, which means that the file could not be written. " +
			"Make room for k0s, or set k0sInstallDir in spec.bootstrapSpec.spec to a writable directory. On the host, see: df -h /usr/local/bin"
	case 6, 7, 18, 28, 35, 56, 60: // of curl
		return "k0s probably cannot be downloaded: a command ended with curl's status " + strconv.Itoa(status) +
			". Correct downloadURL in spec.bootstrapSpec.spec. On the host, try: curl -fIL URL"
	case 126, 127: // of the shell; curl | sh succeeds without input, and `k0s install` is next
		return "A command of the join is missing or not executable. Check your own commands in spec.bootstrapSpec.spec, such as preK0sCommands. " +
			"Otherwise k0s is probably missing: it could not be downloaded, or is not preinstalled. " + withoutInternet +
			". On the host, try: k0s version; curl -fIL https://get.k0s.sh"
	case hostscripts.StatusK0sExits:
		return "k0s exits at its start. On the host, the cause is in: sudo journalctl -u k0sworker"
	case hostscripts.StatusCgroupV1:
		return "k0s exits at its start, probably because the host has cgroup v1. Boot it with systemd.unified_cgroup_hierarchy=1, " +
			"or add --ignore-pre-flight-checks to spec.bootstrapSpec.spec.args " +
			"(kubelet 1.35 and later also need a worker profile with failCgroupV1: false). On the host, see: sudo journalctl -u k0sworker"
	case hostscripts.StatusNoAPIServer:
		return "The host does not reach the API server of its cluster, probably because of a firewall. Open the API server's port. " +
			"On the host, the address is in: sudo journalctl -t 5spot-join"
	case hostscripts.StatusNoAddress:
		return "The cluster gets no address of its own on the host. That needs Ethernet, busybox, DHCP, and a switch port that allows " +
			"a second MAC address. On the host, the cause is in: sudo journalctl -t 5spot-join"
	case 0:
		return explainLogin(namespace, failureMessage)
	default:
		return "A command of the join ended with status " + strconv.Itoa(status) +
			". The log of k0smotron's infrastructure controller names it. On the host, see: sudo journalctl -u k0sworker"
	}
}

// explainLogin is ExplainFailure for a message without an exit status.
func explainLogin(namespace, failureMessage string) string {
	switch {
	case strings.Contains(failureMessage, "unable to authenticate"), strings.Contains(failureMessage, "ssh key"):
		return "k0smotron cannot log in to the host. Correct user or sshKeyRef in spec.infrastructureSpec.spec. Try: ssh -i KEY USER@ADDRESS true"
	case strings.Contains(failureMessage, "failed to connect to host"):
		return "k0smotron cannot connect to the host. Open the SSH port for the management cluster if a firewall blocks it. " +
			"Otherwise the name lookup and the login may take more than 10 seconds, after which k0smotron 2.3.2 and later give up; " +
			"correct the name server, or set UseDNS no in the host's sshd_config. From the management cluster, try: time ssh USER@ADDRESS true"
	}
	return "The join has failed. The RemoteMachine's status has the cause: kubectl -n " + namespace + " get remotemachine NAME -o yaml"
}
