package check

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const (
	// startLimit is how long a pod may take to become ready, with the download of its images.
	startLimit = 5 * time.Minute
	// crashLimit is the number of restarts from which a container that is not ready counts as failing.
	// A reboot of the host causes one.
	crashLimit = 3
	crashLoop  = "CrashLoopBackOff"
)

// fault is why a pod does not work.
type fault struct {
	container, reason string
	// crashed reports whether the container has a log with the cause.
	crashed bool
	// overdue reports whether the only sign of the fault is that startLimit has passed.
	overdue bool
}

// faultOf returns why a pod does not work. found is false if it works, is starting or has ended.
func faultOf(pod *corev1.Pod, now time.Time) (_ fault, found bool) {
	if hasEnded(pod) || isReady(pod) {
		return fault{}, false
	}
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		waiting := cmp.Or(c.State.Waiting, &corev1.ContainerStateWaiting{}).Reason
		keepsExiting := !c.Ready && c.RestartCount >= crashLimit
		switch {
		case !slices.Contains([]string{"", "ContainerCreating", "PodInitializing", crashLoop}, waiting):
			return fault{container: word(c.Name), reason: word(waiting)}, true
		case waiting == crashLoop, keepsExiting:
			return crashOf(&c), true
		}
	}
	since := cmp.Or(podCondition(pod, corev1.PodReady).LastTransitionTime, pod.CreationTimestamp)
	if len(pod.Spec.Containers) == 0 || now.Sub(since.Time) < startLimit {
		return fault{}, false
	}
	return fault{container: word(pod.Spec.Containers[0].Name), reason: fmt.Sprintf("not ready after %.0f minutes", startLimit.Minutes()), overdue: true}, true
}

// crashOf returns the fault of a container that keeps exiting. A kill for its memory leaves no trace
// in its log.
func crashOf(c *corev1.ContainerStatus) fault {
	if last := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated); last != nil && last.Reason == "OOMKilled" {
		return fault{container: word(c.Name), reason: last.Reason}
	}
	return fault{container: word(c.Name), reason: crashLoop, crashed: true}
}

// command returns the arguments of kubectl that show the cause.
func (f fault) command(pod *corev1.Pod) string {
	if f.crashed {
		return "kubectl -n " + word(pod.Namespace) + " logs -p " + word(pod.Name) + " -c " + f.container
	}
	return "kubectl -n " + word(pod.Namespace) + " describe pod " + word(pod.Name)
}

// whyNoneIsReady returns the cause for the pods of one workload, and the command that shows more. Both
// are empty if no pod has a fault.
func whyNoneIsReady(pods []corev1.Pod, now time.Time) (cause, next string) {
	for _, pod := range pods {
		if podCondition(&pod, corev1.PodScheduled).Status == corev1.ConditionFalse && !hasEnded(&pod) {
			return "the pod cannot be scheduled", fault{}.command(&pod)
		}
		if f, found := faultOf(&pod, now); found {
			return f.reason, f.command(&pod)
		}
	}
	return "", ""
}

func hasEnded(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

func isReady(pod *corev1.Pod) bool {
	return podCondition(pod, corev1.PodReady).Status == corev1.ConditionTrue
}

func podCondition(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == kind {
			return condition
		}
	}
	return corev1.PodCondition{}
}

// word returns a name or a reason if it means nothing to a shell. Users copy the next command, and a
// tenant controls what a child cluster answers.
func word(text string) string {
	if safe, _ := regexp.MatchString(`^\w[\w.-]{0,252}$`, text); !safe {
		return "UNKNOWN"
	}
	return text
}
