package result

import (
	"math"
	"strconv"
	"strings"
)

// A Unit is the unit of a metric or series. Files store values in this unit, while reports may scale them,
// for example to MiB.
type Unit string

// Supported units. Things is a plain count.
const (
	Things         Unit = ""
	Microseconds   Unit = "µs"
	Milliseconds   Unit = "ms"
	Seconds        Unit = "s"
	Bytes          Unit = "B"
	PerSecond      Unit = "/s"
	BytesPerSecond Unit = "B/s"
	Cores          Unit = "cores" // CPU seconds per second
	Percent        Unit = "%"
	Times          Unit = "×" // a ratio
)

// Format formats value with its unit, such as "1.50 MiB".
func (u Unit) Format(value float64) string {
	number, unit := u.Split(value)
	if unit == "" || u == PerSecond || u == Times {
		return number + unit
	}
	return number + " " + unit
}

// Split is like Format, but returns the number and the unit separately.
func (u Unit) Split(value float64) (number, unit string) {
	factor, unit := u.Scale(value)
	return Number(value / factor), unit
}

// Scale returns the most readable unit for value, and the factor to divide value by.
func (u Unit) Scale(value float64) (factor float64, unit string) {
	factor = 1
	unit = string(u)
	if u == Bytes || u == BytesPerSecond {
		for _, prefix := range []string{"Ki", "Mi", "Gi", "Ti"} {
			if math.Abs(value) >= factor*1024 {
				factor = factor * 1024
				unit = prefix + string(u)
			}
		}
	}
	return factor, unit
}

// Number formats value with thousands separators and three significant digits. It never drops digits
// before the decimal point.
func Number(value float64) string {
	decimals := 0
	if size := math.Abs(value); size != math.Trunc(size) {
		const mostDecimals = 4
		decimals = min(max(2-int(math.Floor(math.Log10(size))), 0), mostDecimals)
	}
	text := strconv.FormatFloat(math.Abs(value), 'f', decimals, 64)
	sign := ""
	if value < 0 {
		sign = "-"
	}
	if strings.HasPrefix(text, "0.") {
		text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	whole, _, _ := strings.Cut(text, ".")
	for i := len(whole) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return sign + text
}
