// Package capi converts between ScheduledMachines and Cluster API objects. It builds the Machine,
// bootstrap and infrastructure objects, and reads the status of Machines. It supports
// cluster.x-k8s.io v1beta2.
//
// Building and decoding do no I/O. Only client.go, deletion.go and discover.go call the API server.
// Objects are unstructured, because the ScheduledMachine can name any provider's kind.
package capi
