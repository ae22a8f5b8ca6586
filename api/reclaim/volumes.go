package reclaim

import "time"

// VolumeTimeout is how long the controller keeps the Node of a request while it has volumes in use.
// The kubelet needs three seconds to kill a pod, and reports its volumes every ten.
const VolumeTimeout = 15 * time.Second
