package outbound

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestCallback_Validate(t *testing.T) {
	const public = "https://example.com/hook"
	for c, want := range map[Callback]string{
		{Kind: PreSend, URL: public, Timeout: 3 * time.Second}:          "<nil>",
		{Kind: PostSend, URL: "http://localhost:1", InsecureURLs: true}: "<nil>",
		{Kind: "during", URL: public}:                                   "kind",
		{Kind: PreSend, URL: public, Timeout: 4 * time.Second}:          "timeout",
		{Kind: PreSend, URL: public, OnFailure: "drop"}:                 "on_failure",
		{Kind: PreSend, URL: public, Offline: true}:                     "offline",
		{Kind: PreSend, URL: "http://example.com"}:                      "unencrypted",
		{Kind: PreSend, URL: "file:///etc/passwd", InsecureURLs: true}:  "https://",
		{Kind: PreSend, URL: "https://169.254.169.254"}:                 "private",
		{Kind: PreSend, URL: "https://[::ffff:10.0.0.1]"}:               "private",
		{Kind: PreSend, URL: "https://LOCALHOST.:8002"}:                 "private",
	} {
		c.Secret = NewSecret()
		if got := fmt.Sprint(c.Validate()); !strings.Contains(got, want) {
			t.Errorf("Validate(%+v) = %s, want %q", c, got, want)
		}
	}
}
