package check

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/internal/version"
)

// Limits for the log of one pod.
const (
	logLines int64 = 5000
	logBytes int64 = 8 << 20
)

// Bundle writes a .tar.gz with the report of Run and the state behind it. It reads no Secret. The
// file missing.txt lists what could not be read.
func (c *Checker) Bundle(ctx context.Context, to io.Writer, report Report) error {
	hidden := &redactor{}
	var machines []*machine
	for _, sm := range c.machines {
		machines = append(machines, hidden.machine(&sm))
	}
	files := map[string]any{"check.json": report, "version.txt": version.Get().String(), "scheduledmachines.json": machines}
	missing := errors.Join(c.addMachines(ctx, files), c.addEvents(ctx, files))
	for _, d := range c.controllers {
		missing = errors.Join(missing, c.addController(ctx, files, &d))
	}
	if missing != nil {
		files["missing.txt"] = missing.Error() + "\n"
	}
	compressed := gzip.NewWriter(to)
	archive := tar.NewWriter(compressed)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		text, err := hidden.text(files[name])
		if err != nil {
			return err
		}
		if err := archive.WriteHeader(&tar.Header{Name: "5spot-bundle/" + name, Mode: 0o600, Size: int64(len(text)), ModTime: c.Now}); err != nil {
			return err
		}
		if _, err := io.WriteString(archive, text); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}

func (c *Checker) addMachines(ctx context.Context, files map[string]any) error {
	all, err := c.listOfCAPI(ctx, "Machine")
	states := map[string]any{}
	for _, m := range all {
		if m.GetLabels()[v1beta1.ScheduledMachineLabel] != "" {
			states[m.GetNamespace()+"/"+m.GetName()] = m.Object["status"]
		}
	}
	files["machines.json"] = states
	return err
}

func (c *Checker) addEvents(ctx context.Context, files map[string]any) error {
	events, err := c.API.CoreV1().Events(c.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "involvedObject.kind=ScheduledMachine"})
	if err != nil {
		return err
	}
	for i := range events.Items {
		events.Items[i].ManagedFields = nil
	}
	files["events.json"] = events.Items
	return nil
}

// addController leaves out the environment, which can have the password of a proxy.
func (c *Checker) addController(ctx context.Context, files map[string]any, d *appsv1.Deployment) error {
	container := d.Spec.Template.Spec.Containers[0]
	files[d.Namespace+"/deployment.json"] = map[string]any{"image": container.Image, "args": container.Args, "status": d.Status}
	api := c.API.CoreV1().Pods(d.Namespace)
	pods, err := api.List(ctx, metav1.ListOptions{LabelSelector: controllerSelector})
	if err != nil {
		return err
	}
	for _, pod := range pods.Items {
		files[d.Namespace+"/"+pod.Name+".json"] = pod.Status
		log, failed := api.GetLogs(pod.Name, &corev1.PodLogOptions{Container: container.Name, TailLines: new(logLines), LimitBytes: new(logBytes)}).DoRaw(ctx)
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("log of %s: %w", pod.Name, failed))
			continue
		}
		files[d.Namespace+"/"+pod.Name+".log"] = string(log)
	}
	return err
}
