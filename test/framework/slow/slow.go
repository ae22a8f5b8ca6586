// Package slow marks the tests that boot a host, build a large program or run for minutes. They are
// skipped unless SLOW_TESTS=1 is set, as it is by `make test-slow`.
package slow

import (
	"os"
	"strconv"
	"strings"
	"testing"
)

const variable = "SLOW_TESTS"

// Test marks a top-level test as slow. Call it in the test function itself, with a literal as the
// reason, because hack/list-slow.sh finds the call in the source. Call it before anything else that
// may skip the test. The reason says what takes the time, for example "boots a host".
func Test(t testing.TB, reason string) {
	t.Helper()
	if strings.Contains(t.Name(), "/") {
		t.Fatal("a subtest cannot be marked as slow; make it a top-level test")
	}
	value := strings.TrimSpace(os.Getenv(variable))
	enabled, err := strconv.ParseBool(value)
	if value != "" && err != nil {
		t.Fatalf("%s=%s is not valid; use 1 or 0", variable, value)
	}
	if !enabled {
		t.Skipf("slow test (set %s=1): %s", variable, reason)
	}
}
