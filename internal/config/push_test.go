package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestPushURL_MustBeLocalHTTPSOrigin(t *testing.T) {
	for value, want := range map[string]bool{
		"https://outside.example":    false,
		"https://[::1]:8443":         true,
		"http://127.0.0.1":           false,
		"https://":                   false,
		"https://127.0.0.1/":         false,
		"https://ann:pass@127.0.0.1": false,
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
