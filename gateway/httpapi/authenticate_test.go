package httpapi

import (
	"net/http"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
)

// issued returns a request from ann's phone, with a token whose issue time is backdated by ago.
func (fx *fixture) issued(tb testing.TB, method, body string, ago time.Duration) *http.Request {
	tb.Helper()
	now := time.Now()
	token, err := auth.Mint(fx.key, auth.Claims{
		User: "ann", Tenant: "one", Device: "phone", IssuedAt: now.Add(-ago).Unix(), Expires: now.Add(time.Hour).Unix(),
	})
	if err != nil {
		tb.Fatal(err)
	}
	r := fx.request(tb, method, body)
	r.Header.Set("Authorization", "Bearer "+token)
	return r
}

// The server caches a device's registration. It calls Devices.Connect again only if the token is older than all tokens
// accepted so far, or if one of the user's devices was signed out.
func TestRegistration_IsRepeated(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	for n, c := range []struct {
		ago     time.Duration
		signOut bool
		want    int // calls of Devices.Connect since the beginning
	}{
		{ago: time.Minute, want: 1},
		{ago: 0, want: 1},
		{ago: time.Hour, want: 2},
		{ago: time.Minute, want: 2},
		{ago: time.Minute, signOut: true, want: 3},
		{ago: 0, want: 3},
		{ago: time.Hour, want: 4},
	} {
		if c.signOut {
			fx.signOuts.Add(1)
		}
		do(t, fx.issued(t, "Messages.Send", hello, c.ago))
		connects := fx.node.asked(connectName)
		if len(connects) != c.want {
			t.Fatalf("request %d: %d connects, want %d", n, len(connects), c.want)
		}
		at := connects[len(connects)-1].Req.(*pb.ConnectDeviceRequest).IssuedAt
		if age := time.Since(time.Unix(at, 0)); n == 2 && (age < time.Hour || age > time.Hour+time.Minute) {
			t.Errorf("the token is said to be %v old, want an hour", age)
		}
	}
}

func TestRegistration_RepeatedForNewBirthDate(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	do(t, fx.request(t, "Messages.Send", hello))
	now := time.Now().Unix()
	token, err := jwt.NewWithClaims(jwt.SigningMethodEdDSA,
		jwt.MapClaims{"sub": "ann", "tenant": "one", "device": "phone", "iat": now, "exp": now + 3600, "birthdate": "2011-06-15"}).SignedString(fx.key)
	if err != nil {
		t.Fatal(err)
	}
	r := fx.request(t, "Messages.Send", hello)
	r.Header.Set("Authorization", "Bearer "+token)
	do(t, r)
	if connects := fx.node.asked(connectName); len(connects) != 2 || connects[1].Req.(*pb.ConnectDeviceRequest).BirthDate != 20110615 {
		t.Errorf("%d connects, want a second one with the date", len(connects))
	}
}

// A cached registration must expire, because a tenant's requirements can depend on the time.
func TestRegistration_ExpiresAfterHour(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	for want, wait := range []time.Duration{0, 59 * time.Minute, 2 * time.Minute} {
		fx.mu.Lock()
		fx.clock = fx.clock.Add(wait)
		fx.mu.Unlock()
		do(t, fx.request(t, "Messages.Send", hello))
		if got := len(fx.node.asked(connectName)); got != max(1, want) {
			t.Errorf("%d connects after another %v, want %d", got, wait, max(1, want))
		}
	}
}

// A device that is signed out during a call still receives a command's result, but not a query's result.
func TestSignOut_DuringQueryHidesResult(t *testing.T) {
	t.Parallel()
	for _, code := range []entity.Code{entity.Unauthorized, entity.Expired} {
		fx := start(t, nil)
		out := &refusingSubmitter{fakeNode: fx.node}
		fx.server.submitter = out
		fx.node.answers(func(c *entity.Call, done func(entity.Result)) {
			out.refuse.Store(&entity.Error{Code: code, Msg: "this device was signed out"})
			fx.signOuts.Add(1)
			ordinary(c, done)
		})
		resp, body := do(t, fx.request(t, "Messages.Send", hello))
		if resp.StatusCode != http.StatusOK {
			t.Errorf("a command that was done is answered with %d: %s", resp.StatusCode, body)
		}
		out.refuse.Store(nil)
		resp, body = do(t, fx.request(t, "Messages.History", `{"conversation_id":5}`))
		wantProblem(t, resp, body, http.StatusUnauthorized, "unauthorized")
	}
}

// A user who does not meet a tenant's requirement can only look up the requirement, meet it, and exercise their privacy
// rights.
func TestAuth_RestrictedUserHasFewMethods(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	born := &refusingSubmitter{fakeNode: fx.node}
	born.refuse.Store(&entity.Error{Code: entity.Restricted, Msg: "say when you were born"})
	fx.server.submitter = born
	resp, body := do(t, fx.request(t, "Messages.Send", hello))
	if p := wantProblem(t, resp, body, http.StatusForbidden, "restricted"); p.Detail != "say when you were born" {
		t.Errorf("detail = %q, want what is required", p.Detail)
	}
	for _, method := range []string{"Devices.Requirements", "Devices.SignOut", "Ages.Declare", "Consents.Withdraw"} {
		if resp, body := do(t, fx.request(t, method, "{}")); resp.StatusCode != http.StatusOK {
			t.Errorf("%s: %d %s", method, resp.StatusCode, body)
		}
	}
	born.refuse.Store(nil) // The user has now provided a birth date.
	if resp, body := do(t, fx.request(t, "Messages.Send", hello)); resp.StatusCode != http.StatusOK {
		t.Errorf("Messages.Send: %d %s", resp.StatusCode, body)
	}
}

// All of a user's devices share one rate limit. The user must be able to sign out a stolen device even if that device
// exhausts the limit.
func TestSignOut_WorksWhenRateLimited(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	fx.mu.Lock()
	ratelimit.RequestsPerMinute.Set(&fx.policy, 30)
	ratelimit.RequestBurst.Set(&fx.policy, 1)
	fx.mu.Unlock()
	call := func(device, method, body string) int {
		r := fx.request(t, method, body)
		r.Header.Set("Authorization", "Bearer "+fx.token(t, "one", "ann", device))
		resp, _ := do(t, r)
		return resp.StatusCode
	}
	for n, c := range []struct {
		device, method, body string
		want                 int
	}{
		{"laptop", "Messages.Send", hello, http.StatusOK},
		{"laptop", "Devices.SignOut", `{"device_id":"phone"}`, http.StatusOK},
		{"laptop", "Devices.SignOut", `{"device_id":"phone"}`, http.StatusTooManyRequests},
		{"phone", "Messages.Send", hello, http.StatusTooManyRequests},
		{"phone", "Devices.SignOut", `{"device_id":"laptop"}`, http.StatusOK},
	} {
		if got := call(c.device, c.method, c.body); got != c.want {
			t.Errorf("call %d, %s of the %s: status %d, want %d", n, c.method, c.device, got, c.want)
		}
	}
}

// A thief's requests with a phone's revoked token must not use up the phone's rate limit after it signs in again.
func TestRateLimit_RevokedTokenHasOwnBucket(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	fx.mu.Lock()
	ratelimit.RequestsPerMinute.Set(&fx.policy, 30)
	ratelimit.RequestBurst.Set(&fx.policy, 3)
	fx.mu.Unlock()
	out := &refusingSubmitter{fakeNode: fx.node}
	fx.server.submitter = out
	stolen := fx.issued(t, "Messages.Send", "", time.Hour)
	for range 2 {
		out.refuse.Store(&entity.Error{Code: entity.Unauthorized, Msg: "this device was signed out"})
		for range 4 {
			do(t, stolen)
		}
		resp, body := do(t, stolen)
		wantProblem(t, resp, body, http.StatusTooManyRequests, "exhausted")
		out.refuse.Store(nil)
		if resp, body := do(t, fx.request(t, "Messages.Send", hello)); resp.StatusCode != http.StatusOK {
			t.Fatalf("status = %d for the owner, want 200: %s", resp.StatusCode, body)
		}
	}
}
