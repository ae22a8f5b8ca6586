package procevents

import (
	"encoding/binary"
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"
)

// execEvent returns a PROC_EVENT_EXEC datagram of the length that Linux 6.18 sends.
func execEvent(tgid uint32) []byte {
	ne := binary.NativeEndian
	b := make([]byte, 76)
	ne.PutUint32(b, 76)
	ne.PutUint16(b[4:], typeDone)
	ne.PutUint32(b[cnAt:], idxProc)
	ne.PutUint32(b[cnAt+4:], valProc)
	ne.PutUint16(b[cnAt+16:], 40)
	ne.PutUint32(b[whatAt:], whatExec)
	ne.PutUint32(b[unionAt:], tgid)
	ne.PutUint32(b[unionAt+4:], tgid)
	return b
}

// commEvent returns a PROC_EVENT_COMM datagram: a thread of the process was renamed.
func commEvent(thread, process uint32) []byte {
	b := execEvent(thread)
	binary.NativeEndian.PutUint32(b[whatAt:], whatComm)
	binary.NativeEndian.PutUint32(b[unionAt+4:], process)
	return b
}

// ackEvent returns the acknowledgement of the request with that number.
func ackEvent(number, errno uint32) []byte {
	ne := binary.NativeEndian
	b := execEvent(0)
	ne.PutUint32(b[cnAt+12:], number+1)
	ne.PutUint32(b[whatAt:], whatAck)
	ne.PutUint32(b[unionAt:], errno)
	return b
}

// changed returns an exec event with one field overwritten.
func changed(at int, value ...byte) []byte {
	b := execEvent(4711)
	copy(b[at:], value)
	return b
}

func TestCase25_AnEventOfTypeDoneIsAnEvent(t *testing.T) {
	b := execEvent(4711)
	require.EqualValues(t, 3, binary.NativeEndian.Uint16(b[4:]), "NLMSG_DONE")
	e, err := decode(b)
	require.NoError(t, err)
	require.Equal(t, event{what: whatExec, tgid: 4711}, e)
}

func TestDecode(t *testing.T) {
	exec := event{what: whatExec, tgid: 4711}
	for name, tt := range map[string]struct {
		in   []byte
		want event
	}{
		"acknowledgement":                {ackEvent(7, 0), event{ack: 8}},
		"refusal":                        {ackEvent(7, 1), event{ack: 8, errno: 1}},
		"fork":                           {changed(whatAt, 1, 0, 0, 0), event{what: 1}},
		"an unknown kind":                {changed(whatAt, 0, 0, 0, 0x40), event{what: 0x40000000}},
		"no longer than its union needs": {changed(cnAt+16, 24, 0)[:unionAt+24], exec},
		"more bytes than it announces":   {append(execEvent(4711), 1, 2, 3), exec},
		"not aligned":                    {append([]byte{0xff}, execEvent(4711)...)[1:], exec},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := decode(tt.in)
			require.NoError(t, err)
			require.Equal(t, tt.want, got)
		})
	}
}

func TestDecode_Refuses(t *testing.T) {
	for name, tt := range map[string]struct {
		in   []byte
		want string
	}{
		"nothing":                        {nil, "0 bytes, want at least the headers' 36"},
		"half a header":                  {execEvent(1)[:20], "20 bytes"},
		"cut off":                        {execEvent(1)[:60], "length 76 in a datagram of 60 bytes"},
		"a length shorter than a header": {changed(0, 8, 0, 0, 0), "length 8 in a datagram"},
		"a length near 4 GiB":            {changed(0, 0xfc, 0xff, 0xff, 0xff), "length 4294967292 in a datagram"},
		"an inner length too long":       {changed(cnAt+16, 41, 0), "data length 41 in a message of 76 bytes"},
		"an inner length of 64 KiB":      {changed(cnAt+16, 0xff, 0xff), "data length 65535"},
		"an inner length of nothing":     {changed(cnAt+16, 0, 0), "data length 0"},
		"an exec without its process":    {changed(cnAt+16, 20, 0), "cut off before byte 20"},
		"an error of netlink":            {changed(4, 2, 0), "netlink type 2"},
		"another user of the connector":  {changed(cnAt, 9, 0, 0, 0), "connector message 9.1"},
		"process 0":                      {execEvent(0), "0 is not a process id"},
		"a process beyond the limit":     {execEvent(1<<22 + 1), "4194305 is not a process id"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := decode(tt.in)
			require.ErrorContains(t, err, tt.want)
		})
	}
}

func TestCase24_RequestIsByteExact(t *testing.T) {
	if binary.NativeEndian.Uint16([]byte{1, 0}) != 1 {
		t.Skip("the golden bytes are little-endian")
	}
	require.Equal(t, "28000000"+"0300"+"0000"+"00000000"+"00000000"+ // nlmsghdr
		"01000000"+"01000000"+"00000000"+"efbeadde"+"0400"+"0000"+ // cn_msg
		"01000000", // PROC_CN_MCAST_LISTEN
		hex.EncodeToString(request(opListen, 0xdeadbeef)))
	require.Equal(t, "02000000", hex.EncodeToString(request(opIgnore, 0)[headerBytes:]))
}

func FuzzDecode(f *testing.F) {
	f.Add(execEvent(4711))
	f.Add(ackEvent(7, 1))
	f.Add(changed(cnAt+16, 0xff, 0xff))
	f.Fuzz(func(t *testing.T, b []byte) {
		e, err := decode(b)
		if err == nil && e.what == whatExec {
			require.Positive(t, e.tgid)
			require.LessOrEqual(t, e.tgid, maxPID)
		}
	})
}
