package gifs

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
)

// Config configures the GIF search provider.
type Config struct {
	// URL is the base URL of a provider that implements version 2 of Tenor's API, such as
	// "https://api.klipy.com/v2". Default: none, which turns GIF search off.
	URL string `toml:"url"`
	// Name is the provider's name, which the search field shows. Default: the host name in url.
	Name string `toml:"name"`
	// KeyFile is the path of a file that contains the API key. It must be readable only by its owner (mode
	// 0600). Default: none.
	KeyFile string `toml:"key_file"`
	// ContentFilter is how strictly the provider filters results: "off", "low", "medium" or "high". Default "high".
	ContentFilter string `toml:"content_filter"`
}

// Validate returns an error that starts with the key of the invalid setting.
func (c Config) Validate() error {
	if !slices.Contains([]string{"", "off", "low", "medium", "high"}, c.ContentFilter) {
		return fmt.Errorf("content_filter is %q; use off, low, medium or high", c.ContentFilter)
	}
	if c.URL == "" {
		return nil
	}
	u, err := url.Parse(c.URL)
	if err != nil || u.Host == "" || u.RawQuery != "" || (u.Scheme != "https" && u.Scheme != "http") {
		return errors.New("url must be an HTTP or HTTPS URL without a query, such as https://api.klipy.com/v2")
	}
	return nil
}
