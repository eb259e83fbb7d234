package fakepayment

import (
	"fmt"
	"slices"
	"strings"
)

// These are Stripe's rules, in its own units. They are separate from package money, so that tests can find mistakes
// there. See https://docs.stripe.com/currencies.
var (
	noDecimals    = strings.Fields("bif clp djf gnf jpy kmf krw mga pyg rwf vnd vuv xaf xof xpf")
	threeDecimals = strings.Fields("bhd jod kwd omr tnd")
	minimums      = map[string]int64{"czk": 1500, "eur": 50, "gbp": 30, "huf": 17500, "jpy": 50, "usd": 50}
)

// isWhole reports whether an amount has the trailing zeros that its currency requires.
func isWhole(amount int64, currency string) bool {
	if currency == "isk" || currency == "ugx" {
		return amount%100 == 0
	}
	return amount%10 == 0 || !slices.Contains(threeDecimals, currency)
}

func formatAmount(amount int64, currency string) string {
	code := strings.ToUpper(currency)
	switch {
	case slices.Contains(noDecimals, currency):
		return fmt.Sprintf("%d %s", amount, code)
	case slices.Contains(threeDecimals, currency):
		return fmt.Sprintf("%d.%03d %s", amount/1000, amount%1000, code)
	}
	return fmt.Sprintf("%d.%02d %s", amount/100, amount%100, code)
}
