package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestPushURL_MustBeHTTPSOrigin(t *testing.T) {
	for value, want := range map[string]bool{
		"https://proxy.example":          true,
		"https://[::1]:8443":             true,
		"http://proxy.example":           false,
		"https://":                       false,
		"https://proxy.example/":         false,
		"https://ann:pass@proxy.example": false,
	} {
		var tenant Tenant
		tenant.Push.FCM.URL = value
		tenant.Push.APNs.URL = value
		problems := fmt.Sprint(tenant.Push.Validate())
		for _, key := range []string{"fcm.url", "apns.url"} {
			if got := !strings.Contains(problems, key); got != want {
				t.Errorf("%s = %q: accepted is %v, want %v", key, value, got, want)
			}
		}
	}
}
