// Package stats calculates and formats the figures of the benchmarks' tables.
package stats

import (
	"fmt"
	"slices"
	"strings"
)

// Median needs at least one value.
func Median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	middle := len(sorted) / 2
	if len(sorted)%2 == 0 {
		return (sorted[middle-1] + sorted[middle]) / 2
	}
	return sorted[middle]
}

// Thousands formats a number without decimals, with commas between the thousands.
func Thousands(value float64) string {
	digits := fmt.Sprintf("%.0f", value)
	var grouped strings.Builder
	for i, digit := range digits {
		if i > 0 && (len(digits)-i)%3 == 0 {
			grouped.WriteByte(',')
		}
		grouped.WriteRune(digit)
	}
	return grouped.String()
}

// Spread formats the median of some ratios, with the lowest and the highest in parentheses.
func Spread(ratios []float64) string {
	return fmt.Sprintf("%.2f (%.2f to %.2f)", Median(ratios), slices.Min(ratios), slices.Max(ratios))
}
