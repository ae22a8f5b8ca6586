package procevents

import (
	"encoding/binary"
	"fmt"
)

// Layout of a datagram, in bytes: struct nlmsghdr, struct cn_msg, and for an event struct
// proc_event, whose union begins after what, cpu and a timestamp. All numbers are in the host's
// byte order.
const (
	netlinkBytes = 16
	cnBytes      = 20
	headerBytes  = netlinkBytes + cnBytes
	eventBytes   = 16

	cnAt    = netlinkBytes
	whatAt  = headerBytes
	unionAt = headerBytes + eventBytes

	requestBytes = headerBytes + 4
)

// Constants of linux/connector.h, linux/cn_proc.h and linux/netlink.h.
const (
	idxProc = 1 // CN_IDX_PROC, and the multicast group
	valProc = 1 // CN_VAL_PROC

	opListen = 1 // PROC_CN_MCAST_LISTEN
	opIgnore = 2 // PROC_CN_MCAST_IGNORE

	whatAck  = 0     // PROC_EVENT_NONE
	whatExec = 2     // PROC_EVENT_EXEC
	whatComm = 0x200 // PROC_EVENT_COMM

	typeDone = 3 // NLMSG_DONE
)

// maxPID is PID_MAX_LIMIT on 64-bit kernels.
const maxPID = 1 << 22

// event is one message from the kernel.
type event struct {
	what uint32
	// tgid is the process that has called exec or renamed itself. It is 0 for other events.
	tgid int
	// ack is the number of the acknowledged request plus one, and errno its result.
	ack, errno uint32
}

// decode parses one datagram, which has exactly one message. For other kinds of events it returns
// the kind only.
func decode(b []byte) (event, error) {
	data, ack, err := payload(b)
	if err != nil {
		return event{}, err
	}
	e := event{what: binary.NativeEndian.Uint32(data), ack: ack}
	switch e.what {
	case whatAck:
		e.errno, err = union(data, 0)
	case whatExec, whatComm:
		var tgid uint32
		tgid, err = union(data, 4)
		e.tgid = int(tgid)
		if err == nil && (tgid == 0 || tgid > maxPID) {
			err = fmt.Errorf("process event: %d is not a process id", tgid)
		}
	}
	return e, err
}

// payload checks both headers and returns the data after them, with the ack number of the second.
func payload(b []byte) (data []byte, ack uint32, err error) {
	ne := binary.NativeEndian
	if len(b) < headerBytes {
		return nil, 0, fmt.Errorf("process event: %d bytes, want at least the headers' %d", len(b), headerBytes)
	}
	if n := ne.Uint32(b); n < headerBytes || uint64(n) > uint64(len(b)) {
		return nil, 0, fmt.Errorf("process event: length %d in a datagram of %d bytes", n, len(b))
	}
	if t := ne.Uint16(b[4:]); t != typeDone {
		return nil, 0, fmt.Errorf("process event: netlink type %d, want %d", t, typeDone)
	}
	if idx, val := ne.Uint32(b[cnAt:]), ne.Uint32(b[cnAt+4:]); idx != idxProc || val != valProc {
		return nil, 0, fmt.Errorf("connector message %d.%d is not a process event", idx, val)
	}
	n := int(ne.Uint16(b[cnAt+16:]))
	if n < eventBytes || n > int(ne.Uint32(b))-headerBytes {
		return nil, 0, fmt.Errorf("process event: data length %d in a message of %d bytes", n, ne.Uint32(b))
	}
	return b[headerBytes : headerBytes+n], ne.Uint32(b[cnAt+12:]), nil
}

// union returns a number in the union of an event.
func union(data []byte, at int) (uint32, error) {
	if len(data) < eventBytes+at+4 {
		return 0, fmt.Errorf("process event: %d bytes, cut off before byte %d", len(data), eventBytes+at)
	}
	return binary.NativeEndian.Uint32(data[eventBytes+at:]), nil
}

// request returns a message that starts or ends the subscription. The acknowledgement contains
// number plus one.
//
// The operation has four bytes. Linux 6.6 and later also have a longer form with a list of events.
// It is not used, because the kernel then filters out its own acknowledgement, and older kernels
// ignore it silently.
func request(op, number uint32) []byte {
	ne := binary.NativeEndian
	b := make([]byte, requestBytes)
	ne.PutUint32(b, requestBytes)
	ne.PutUint16(b[4:], typeDone)
	ne.PutUint32(b[cnAt:], idxProc)
	ne.PutUint32(b[cnAt+4:], valProc)
	ne.PutUint32(b[cnAt+12:], number)
	ne.PutUint16(b[cnAt+16:], 4)
	ne.PutUint32(b[headerBytes:], op)
	return b
}
