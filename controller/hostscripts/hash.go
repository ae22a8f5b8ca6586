package hostscripts

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"sync"
)

var cachedHash = sync.OnceValue(computeHash) //nolint:gochecknoglobals // the embedded scripts never change

// Hash returns a hash of the code of all scripts. Comments and indentation do not count.
func Hash() string { return cachedHash() }

func computeHash() string {
	sum := sha256.New()
	entries, _ := scripts.ReadDir(".") // embedded
	for _, entry := range entries {
		_, _ = io.WriteString(sum, entry.Name()+"\x00"+code(entry.Name())) // a hash does not fail
	}
	return hex.EncodeToString(sum.Sum(nil)[:16])
}
