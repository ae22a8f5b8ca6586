package process

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// Await checks a condition at an interval until it holds. The error after the timeout contains
// what. Tests use require.Eventually instead.
func Await(ctx context.Context, timeout, interval time.Duration, what string, condition wait.ConditionWithContextFunc) error {
	if err := wait.PollUntilContextTimeout(ctx, interval, timeout, true, condition); err != nil {
		return fmt.Errorf("waiting up to %s for %s: %w", timeout, what, err)
	}
	return nil
}

// Cleanup is a list of functions that stop or remove what was started.
type Cleanup []func() error

// Add adds a function.
func (c *Cleanup) Add(stop func() error) { *c = append(*c, stop) }

// Started adds the Stop of a program unless its start has failed, and returns err.
func (c *Cleanup) Started(p *Process, err error) error {
	if err == nil {
		c.Add(p.Stop)
	}
	return err
}

// Run runs a function in the background. Stop ends its context and returns its error.
func (c *Cleanup) Run(run func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- run(ctx) }()
	c.Add(func() error { cancel(); return <-ended })
}

// Stop calls all functions, the last one first.
func (c *Cleanup) Stop() error {
	var errs []error
	for i := range slices.Backward(*c) {
		errs = append(errs, (*c)[i]())
	}
	*c = nil
	return errors.Join(errs...)
}
