// Package sim runs the product's controllers in virtual time, against API servers in memory. Hosts,
// kubelets, the node agent, the scheduler, Cluster API and k0smotron are simulated, as they were
// measured to behave; test/bench/month/page.tmpl has the assumptions.
//
// A scenario is a world, an event, time that passes, and what must hold:
//
//	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
//		h := w.Lent("ws-1")
//		h.Start(sim.Program)
//		w.Await("the Node is gone", time.Second, func() bool { return h.Node() == nil })
//	})
//
// Time passes only in Pass, Await and Always. The Rules are checked all the time, and a test that
// fails prints what happened. With SIM_TRACE=1 that includes the controller's log and every request.
//
// Objects that a World or a Host returns are shared and must not be changed.
package sim
