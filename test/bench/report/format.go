package report

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// Number formats a figure with two significant digits, or as a whole number if it has more. Runs
// differ too much for further digits.
func Number(x float64) string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.1e", x), 64) // 9.97 has the digits of 10
	if rounded == 0 {
		return "0"
	}
	return fmt.Sprintf("%.*f", max(0, 1-int(math.Floor(math.Log10(math.Abs(rounded))))), x)
}

// Time formats a duration in the unit that suits its size.
func Time(d time.Duration) string {
	switch {
	case d.Abs() < 100*time.Microsecond:
		return Number(1000*inMS(d)) + " µs"
	case d.Abs() < time.Second:
		return Number(inMS(d)) + " ms"
	default:
		return Number(d.Seconds()) + " s"
	}
}

// Ratio formats how many times as long a duration is as that of its peer.
func Ratio(d, peer time.Duration) string { return Number(float64(d) / float64(peer)) }

func inMS(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// wrap breaks paragraphs into lines of at most 100 columns.
func wrap(text string) string {
	var lines []string
	for paragraph := range strings.SplitSeq(text, "\n") {
		line := ""
		for word := range strings.FieldsSeq(paragraph) {
			if line != "" && len(line)+len(word) >= 100 {
				lines, line = append(lines, line), ""
			}
			line = strings.TrimSpace(line + " " + word)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}
