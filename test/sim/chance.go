package sim

import (
	"encoding/binary"
	"hash/fnv"
	"math/rand/v2"
	"time"
)

// chance returns a number from 0 to 1 that depends on the seed, the time and what it is for, and on
// nothing that was drawn before. So the order of events at the same time does not matter.
func (w *World) chance(what ...string) float64 {
	sum := fnv.New64a()
	var number [16]byte
	binary.LittleEndian.PutUint64(number[:8], w.options.Seed)
	binary.LittleEndian.PutUint64(number[8:], uint64(time.Now().UnixNano()))
	_, _ = sum.Write(number[:])
	for _, part := range what {
		_, _ = sum.Write([]byte(part))
		_, _ = sum.Write([]byte{0})
	}
	return rand.New(rand.NewPCG(sum.Sum64(), w.options.Seed)).Float64()
}

// between returns a duration from shortest to longest.
func (w *World) between(shortest, longest time.Duration, what ...string) time.Duration {
	return shortest + time.Duration(w.chance(what...)*float64(longest-shortest))
}
