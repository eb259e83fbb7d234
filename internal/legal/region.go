package legal

import (
	"fmt"
	"strings"

	"kith.example/actors/policy"
)

// regionNotice returns Markdown paragraphs that name the server's region and the processors outside it. It
// returns "" if no region is set.
func regionNotice(pol *policy.Policy, translate func(string) string) string {
	if pol.Region == "" {
		return ""
	}
	var out strings.Builder
	fmt.Fprintf(&out, "\n\n%s %s", translate("Your data is stored in this region:"), pol.Region)
	if len(pol.Transfers) > 0 {
		fmt.Fprintf(&out, "\n\n**%s**\n", translate("Services outside this region"))
	}
	for _, t := range pol.Transfers {
		fmt.Fprintf(&out, "\n- %s: %s, %s. %s %s", translate(t.Service), translate(t.Recipient), t.Region, translate("Legal basis for the transfer:"), t.Basis)
	}
	return out.String()
}
