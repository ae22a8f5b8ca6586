package procevents

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"syscall"
	"time"
)

const (
	// ReceiveBuffer is the recommended argument of Dial. It has room for about 20,000 events.
	ReceiveBuffer = 8 << 20
	// ackTimeout is far longer than necessary: the kernel answers before the request returns.
	ackTimeout = time.Second
	// probeInterval is the time without an event after which the subscription is checked. Some
	// kernels (6.6.13 to 17, 6.7.1 to 5) can stop sending events for good.
	probeInterval = 10 * time.Second
)

// Errors of Next.
var (
	// ErrOverflow means that programs started faster than the events were read, and that some
	// events are lost. Next can be called again. Only a sweep of /proc finds the missed processes.
	ErrOverflow = errors.New("process events were lost: the receive buffer overflowed")
	// ErrNoAck means that the kernel has not acknowledged the request, so it may not send all
	// events.
	ErrNoAck = fmt.Errorf("no ACK within %s", ackTimeout)
)

// wire sends and receives datagrams.
type wire interface {
	Send(b []byte) error
	// Receive waits until deadline. After the deadline it still returns a datagram that is in the
	// queue. from is the sender's port, 0 for the kernel.
	Receive(b []byte, deadline time.Time) (n int, from uint32, err error)
	// Nap waits for a datagram, at most for d. It is cheaper than Receive, but only for short times.
	Nap(d time.Duration)
	// Close ends a Receive that is waiting.
	Close() error
}

// Event is a process that has called exec or, if Renamed is true, changed the name of one of its
// threads.
type Event struct {
	PID     int
	Renamed bool
}

// Conn is a subscription to exec and comm events. Only one goroutine at a time may call Next. Any
// may call Close.
type Conn struct {
	wire wire
	now  func() time.Time
	buf  []byte

	// number is that of the last request. awaited is true until its acknowledgement has arrived.
	number  uint32
	awaited bool
	// deadline is when the subscription has to be checked. heard is true if an event has arrived
	// since it was set.
	deadline time.Time
	heard    bool
	// draining is true after events were lost: the kernel drops all new ones until the queue is
	// empty.
	draining bool
	pace     pace
}

// Dial subscribes to process events, with a receive buffer of that many bytes. Its error explains
// to an operator why there are none.
func Dial(ctx context.Context, receiveBuffer int) (*Conn, error) {
	w, err := openSocket(receiveBuffer)
	if err != nil {
		return nil, err
	}
	return dial(ctx, w, time.Now)
}

func dial(ctx context.Context, w wire, now func() time.Time) (*Conn, error) {
	c := &Conn{wire: w, now: now, buf: make([]byte, os.Getpagesize())}
	stop := context.AfterFunc(ctx, func() { _ = w.Close() })
	err := c.handshake()
	if !stop() {
		return nil, ctx.Err()
	}
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// handshake subscribes, and discards events that arrive before the acknowledgement.
func (c *Conn) handshake() error {
	err := c.ask()
	for err == nil && c.awaited {
		_, err = c.receive()
	}
	if errors.Is(err, ErrNoAck) {
		return fmt.Errorf("%w: in a PID or user namespace of its own, or the kernel makes no process events (CONFIG_PROC_EVENTS)", err)
	}
	return err
}

// Next returns the next process that has called exec or renamed itself. After ErrOverflow it can be
// called again, but not after any other error.
func (c *Conn) Next() (Event, error) {
	for {
		if e, err := c.receive(); e.PID != 0 || err != nil {
			return e, err
		}
	}
}

// Close ends the subscription, and a Next that is waiting.
func (c *Conn) Close() error {
	_ = c.wire.Send(request(opIgnore, 0))
	return c.wire.Close()
}

// receive handles one message, or none until the deadline. The Event is empty unless a process has
// to be checked.
func (c *Conn) receive() (Event, error) {
	n, from, err := c.wire.Receive(c.buf, c.wait())
	switch {
	case errors.Is(err, syscall.ENOBUFS):
		c.draining = true
		return Event{}, nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		return Event{}, c.silent()
	case err != nil:
		return Event{}, fmt.Errorf("receiving process events: %w", err)
	case from != 0: // any process with CAP_NET_ADMIN can send to the group
		return Event{}, nil
	}
	e, err := decode(c.buf[:n])
	if err != nil {
		return Event{}, err
	}
	return c.take(e)
}

// wait returns the deadline for the next message. It is in the past if the end of the queue has to
// be detected.
func (c *Conn) wait() time.Time {
	if c.draining || c.naps() {
		return time.Unix(1, 0)
	}
	return c.deadline
}

// naps reports whether to nap when the queue is empty. While an acknowledgement is due, its
// timeout has to be detected instead.
func (c *Conn) naps() bool { return c.pace.dense && !c.awaited }

func (c *Conn) take(e event) (Event, error) {
	switch {
	case e.what == whatExec, e.what == whatComm:
		c.heard = true
		c.pace.exec(c.now())
		return Event{PID: e.tgid, Renamed: e.what == whatComm}, nil
	case e.what == whatAck && c.awaited && e.ack == c.number+1: // acknowledgements for other subscribers arrive here, too
		c.awaited = false
		c.heard = true
		if e.errno != 0 {
			return Event{}, fmt.Errorf("the kernel refused to send process events: %w", syscall.Errno(e.errno))
		}
	}
	return Event{}, nil
}

// silent handles an empty queue at the deadline. An elapsed deadline alone proves nothing, because
// the process may have been stopped while the acknowledgement arrived.
func (c *Conn) silent() error {
	switch {
	case c.draining:
		c.draining = false
		if c.awaited { // the acknowledgement may be among the lost messages
			return errors.Join(ErrOverflow, c.ask())
		}
		return ErrOverflow
	case c.naps():
		c.wire.Nap(napTimeout)
		c.pace.turn(c.now())
		return nil
	case c.awaited:
		return ErrNoAck
	case c.heard:
		c.heard = false
		c.deadline = c.now().Add(probeInterval)
		return nil
	}
	return c.ask()
}

// ask sends a request to listen. It also serves as the liveness probe.
func (c *Conn) ask() error {
	// The number identifies the acknowledgement. It need not be secret.
	c.number, c.awaited = rand.Uint32(), true
	c.deadline = c.now().Add(ackTimeout)
	err := c.wire.Send(request(opListen, c.number))
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("subscribing to process events: %w: in a network namespace of its own", err)
	}
	if err != nil {
		return fmt.Errorf("subscribing to process events: %w", err)
	}
	return nil
}
