package easemob_test

import "testing"

func TestQuotas_LimitRequestsButNotDeletion(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.tenant_requests_per_minute=1")
	a.rest("POST users", `{"username":"ann","password":"123"}`).want(200, `{}`)
	a.rest("GET users/ann", "").want(429, `{"error":"resource_limited"}`)
	a.rest("POST token", a.credentials(a.secret, "60")).want(200, `{}`)
	a.rest("DELETE users/ann", "").want(200, `{}`)
}

func TestQuotas_RaiseTheRateLimitOfServerKeys(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.tenant_requests_per_minute=60000000", "policy.key_requests_per_minute=1", "policy.request_burst=10")
	for range 20 {
		a.rest("GET users/ann", "").want(404, `{}`)
	}
}
