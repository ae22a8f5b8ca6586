// Package scheduledmachine reconciles ScheduledMachines: it creates a Machine when the schedule
// opens, drains and deletes it when the schedule closes, and cleans up when the ScheduledMachine is
// deleted.
//
// Each reconcile observes the objects and the host (observe.go, health.go), decides on a state
// (state.go), runs the steps of that state (lifecycle.go), and writes the status (status.go). Most
// steps are in the file with the name of their state. Those that remove a Machine are in remove.go.
// joinrules.go decides whether a machine may join, and failure.go reports errors that persist.
// What happens to a machine that does not work is decided in package repair.
//
// The steps of a reconcile share its probe of the host (host.go), and no result is kept for the next one.
// A machine that is due gets its Machine in one reconcile that finds all of these: a current reading of
// the child cluster (childconfig.go), no ban (joinrules.go), a host that proves its key, and its turn
// (waitingtojoin.go). Only a machine that needs no protection joins without a connection to the child.
// If the reading is slow, or the host may not be probed yet, the reconcile is postponed (retry.go).
//
// It never creates a Machine while a reclaim holds the machine out (package emergency). To be sure
// of that with a stale cache, it first reads from the API server that the Machine does not exist,
// and then the ScheduledMachine. The record of a removal, status.reclaim, is stored before its Machine is deleted,
// so that the second read always includes it.
package scheduledmachine
