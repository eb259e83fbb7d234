package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"kith.example/gateway/ratelimit"
)

// MapConfig configures the street map in the web client, which reads it from /map.json.
type MapConfig struct {
	// TileURL is the URL template of 256-pixel raster tiles, such as
	// "https://tile.openstreetmap.org/{z}/{x}/{y}.png". Browsers load the tiles directly, so the tile host
	// learns each viewer's IP address and the area that they view. The URL is public, including any API key in
	// it. Default: none, so maps have no streets.
	TileURL string `toml:"tile_url" json:"tile_url,omitempty"`
	// Attribution is the plain-text credit shown on each map, such as "© OpenStreetMap contributors". It is
	// required with tile_url.
	Attribution string `toml:"attribution" json:"attribution,omitempty"`
	// AttributionLink is the page that the credit links to, such as
	// "https://www.openstreetmap.org/copyright". Default: none.
	AttributionLink string `toml:"attribution_link" json:"attribution_link,omitempty"`
}

// maxAttributionBytes keeps the credit small enough for the map in a message.
const maxAttributionBytes = 200

var (
	// tileURLPattern captures a tile URL's origin, scheme and host. It accepts only origins that are valid in
	// a Content-Security-Policy.
	tileURLPattern = regexp.MustCompile(`^((https?)://([A-Za-z0-9.-]+)(?::\d{1,5})?)/\S+$`)
	linkPattern    = regexp.MustCompile(`^https?://\S+$`)

	// dropPlaceholders removes the placeholders that the client fills in. {r} is "@2x" on high-density screens.
	dropPlaceholders = strings.NewReplacer("{z}", "", "{x}", "", "{y}", "", "{r}", "")
)

// Validate returns an error with one line per invalid setting. Each line starts with the setting's key.
func (c MapConfig) Validate() error {
	if c.TileURL == "" {
		return nil
	}
	var errs []error
	has := func(placeholder string) bool { return strings.Contains(c.TileURL, placeholder) }
	switch parts := tileURLPattern.FindStringSubmatch(c.TileURL); {
	case parts == nil:
		errs = append(errs, errors.New("tile_url must be a URL on a single host, without {s}, such as https://tile.openstreetmap.org/{z}/{x}/{y}.png"))
	case parts[2] == "http" && !ratelimit.IsLoopback(parts[3]):
		errs = append(errs, errors.New("tile_url must use HTTPS, because tile requests reveal locations"))
	case !has("{z}") || !has("{x}") || !has("{y}") || strings.ContainsAny(dropPlaceholders.Replace(c.TileURL), "{}"):
		errs = append(errs, errors.New("tile_url must contain {z}, {x} and {y}, and no other placeholder except {r}"))
	}
	if c.Attribution == "" || len(c.Attribution) > maxAttributionBytes || strings.Contains(c.Attribution, "<") {
		errs = append(errs, fmt.Errorf(`attribution must be plain text of 1 to %d bytes, such as "© OpenStreetMap contributors"`, maxAttributionBytes))
	}
	if c.AttributionLink != "" && !linkPattern.MatchString(c.AttributionLink) {
		errs = append(errs, errors.New("attribution_link must be an HTTP or HTTPS URL"))
	}
	return errors.Join(errs...)
}

// route serves the settings to the web client.
func (c MapConfig) route() Route {
	body, _ := json.Marshal(c) // Encoding strings cannot fail.
	return Route{Path: "/map.json", Name: "page", Serve: StaticFile("map.json", body, false)}
}

// allowTiles adds the tile host to a Content-Security-Policy.
func (c MapConfig) allowTiles(policy string) string {
	if parts := tileURLPattern.FindStringSubmatch(c.TileURL); parts != nil {
		return allowSources(policy, "img-src", parts[1])
	}
	return policy
}
