package httpapi

import (
	"fmt"
	"strings"
	"testing"
)

func TestMapConfig_Validate(t *testing.T) {
	t.Parallel()
	const osm = "https://tile.openstreetmap.org/{z}/{x}/{y}.png"
	for c, want := range map[MapConfig]string{
		{}: "<nil>",
		{osm, "© OpenStreetMap contributors", "https://www.openstreetmap.org/copyright"}: "<nil>",
		{"http://127.0.0.1:8080/{z}/{x}/{y}{r}.png?key=1", "Us", ""}:                     "<nil>",
		{"http://example.com/{z}/{x}/{y}", "Us", ""}:                                     "HTTPS",
		{"https://{s}.example.com/{z}/{x}/{y}", "Us", ""}:                                "single host",
		{"https://example.com;script-src/{z}/{x}/{y}", "Us", ""}:                         "single host",
		{"https://ann:secret@example.com/{z}/{x}/{y}", "Us", ""}:                         "single host",
		{"https://example.com/{z}/{x}", "Us", ""}:                                        "must contain",
		{osm + "?key={apikey}", "Us", ""}:                                                "no other placeholder",
		{osm, "", ""}:                                                                    "attribution must",
		{osm, "<a>Us</a>", ""}:                                                           "plain text",
		{osm, "Us", "javascript:alert(1)"}:                                               "attribution_link",
	} {
		if got := fmt.Sprint(c.Validate()); !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", c, got, want)
		}
	}
}
