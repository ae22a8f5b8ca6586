package timeline

import (
	"encoding/xml"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

var start = time.Date(2026, 12, 17, 9, 0, 0, 0, time.UTC)

func at(milliseconds int) *metav1.MicroTime {
	t := metav1.NewMicroTime(start.Add(time.Duration(milliseconds) * time.Millisecond))
	return &t
}

func TestWrite_BarsFollowEachOther(t *testing.T) {
	steps := Steps(&v1beta1.Removal{
		ObservedAt: *at(10), MachineGoneAt: at(4000), NodeDeletedAt: at(50), PodsDeletedAt: at(30), PodsGoneAt: at(2000),
	})
	var out strings.Builder
	require.NoError(t, Write(&out, start, steps))
	require.Equal(t, strings.Join([]string{
		"  observed              10 ms  █",
		"  pods deleted          30 ms  █",
		"  Node gone             50 ms  █",
		"  pods gone           2000 ms  " + strings.Repeat("█", 20),
		"  Machine gone        4000 ms  " + strings.Repeat(" ", 20) + strings.Repeat("█", 20),
		"",
	}, "\n"), out.String())
}

func TestWrite_AcceptsStepsWithoutDuration(t *testing.T) {
	for name, step := range map[string]time.Time{"at the start": start, "before the start": start.Add(-time.Second)} {
		var out strings.Builder
		require.NoError(t, Write(&out, start, []Step{{"observed", step}}), name)
		require.Contains(t, out.String(), "ms  █\n", name)
	}
}

func TestSVG_IsWellFormed(t *testing.T) {
	var out strings.Builder
	steps := []Step{{"annotated", start.Add(10 * time.Millisecond)}, {"Node <gone>", start.Add(time.Second)}, {"early", start.Add(-time.Second)}}
	require.NoError(t, SVG(&out, "java & co", "Node <gone>", start, steps))
	decoder := xml.NewDecoder(strings.NewReader(out.String()))
	texts := 0
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		if element, ok := token.(xml.StartElement); ok && element.Name.Local == "text" {
			texts++
		}
	}
	require.Equal(t, 1+decades+1+2*len(steps), texts)
	require.Contains(t, out.String(), ">1000 ms<")
}
