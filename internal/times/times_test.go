package times

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestEarlierAndLater_IgnoreTheZeroTime(t *testing.T) {
	never, first, second := time.Time{}, time.Unix(1, 0), time.Unix(2, 0)
	for _, tt := range []struct{ a, b, earlier, later time.Time }{
		{first, second, first, second}, {second, first, first, second}, {never, first, first, first}, {first, never, first, first},
	} {
		require.Equal(t, tt.earlier, Earlier(tt.a, tt.b))
		require.Equal(t, tt.later, Later(tt.a, tt.b))
	}
}
