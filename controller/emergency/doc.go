// Package emergency removes a machine from its child cluster without drain, because its owner needs
// it now, its host is short of memory, or spec.killSwitch is true.
//
//	Node cordoned, pods marked ─┐ (in parallel)
//	status.reclaim stored ──────┴→ Node, Machine and pods deleted → remaining pods not Ready
//	                             → event → Machine gone → final status
//
// The guard on the host kills the pods when the Node is gone. k0smotron's clean-up does that for
// the kill switch, and on hosts whose guard is not told about a deleted Node.
//
// removal.go has the urgent part, clearing.go what runs beside it, kubelet.go the wait for the
// kubelet, and await.go the other steps that wait. failure.go reports requests that keep failing.
// Package orphan handles Nodes that have no Machine.
//
// The removal record, status.reclaim or status.termination, is stored before the Node or Machine
// is deleted. After a restart, a conflict or a lost watch event the removal continues from it.
// Every step can be repeated: deletes carry the UID from that record.
//
// During a removal, only this package writes the status of the ScheduledMachine. The times of the
// steps stay in memory until the final status, so a crash may lose a time but no step.
//
// Requests of Nodes have the highest priority in the queue. The steps after the deletes wait, for at
// most five seconds, until the Nodes and Machines of all other removals are deleted.
//
// When the removal is complete, package scheduledmachine takes over: it holds the machine out and
// lets it return.
package emergency
