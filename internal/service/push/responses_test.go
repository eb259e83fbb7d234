package push

import (
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"kith.example/actors/pb"
)

// A documentedResponse is a row of a provider's table of errors, with what Kith must do about it.
type documentedResponse struct {
	status  int
	reason  string
	outcome string
}

// wantOutcomes answers one notification per response. body returns the response body for a reason.
func wantOutcomes(t *testing.T, fx *fixture, s *fakeProvider, address func(token string) *pb.PushAddress, body func(reason string) string, all []documentedResponse) {
	t.Helper()
	for i, r := range all {
		user := fmt.Sprint("user", i)
		to := address(fmt.Sprintf("%08x", i))
		counter := fx.worker.metrics.attempts.WithLabelValues("acme", label(to.Provider), r.outcome)
		before := valueOf(counter)
		fx.register(user, to)
		fx.say(fx.direct(user), "hello")
		s.next().reply(r.status, body(r.reason), "Retry-After", "3000")
		fx.until("the attempt has ended", func() bool { return valueOf(fx.worker.metrics.waiting) == 0 })
		if valueOf(counter) != before+1 {
			t.Errorf("%v: the attempt has another outcome", r)
		}
		if kept := fx.registered(user); kept != (r.outcome != gone) {
			t.Errorf("%v: the token is kept: %t", r, kept)
		}
		if retried := fx.queue(user).NotBefore != 0; retried != (r.outcome != gone && r.outcome != refused) {
			t.Errorf("%v: the notification is retried: %t", r, retried)
		}
		want := fmt.Sprintf("status=%d reason=%s", r.status, r.reason)
		if (r.outcome == refused || r.outcome == unauthorized) && !strings.Contains(fx.logged.String(), want) {
			t.Errorf("%v: the log lacks %q", r, want)
		}
	}
}

func appleError(reason string) string { return fmt.Sprintf(`{"reason":%q}`, reason) }

// See developer.apple.com/documentation/usernotifications/handling-notification-responses-from-apns.
func TestAPNs_DocumentedResponses(t *testing.T) {
	t.Parallel()
	fx, s, _ := newAPNsFixture(t)
	wantOutcomes(t, fx, s, iPhone, appleError, []documentedResponse{
		{400, "BadDeviceToken", refused},
		{400, "DeviceTokenNotForTopic", refused},
		{400, "BadTopic", unauthorized},
		{400, "TopicDisallowed", unauthorized},
		{400, "IdleTimeout", serverError},
		{403, "BadEnvironmentKeyIdInToken", unauthorized},
		{403, "ExpiredProviderToken", unauthorized},
		{403, "InvalidProviderToken", unauthorized},
		{403, "UnrelatedKeyIdInToken", unauthorized},
		{403, "Forbidden", refused},
		{404, "BadPath", refused},
		{410, "ExpiredToken", gone},
		{410, "Unregistered", gone},
		{413, "PayloadTooLarge", refused},
		{429, "TooManyProviderTokenUpdates", throttled},
		{429, "TooManyRequests", throttled},
		{500, "InternalServerError", serverError},
		{503, "Shutdown", serverError},
	})
}

func TestAPNs_ResponseThatIsNotJSON(t *testing.T) {
	t.Parallel()
	fx, s, _ := newAPNsFixture(t)
	page := func(string) string { return "<html>" }
	wantOutcomes(t, fx, s, iPhone, page, []documentedResponse{{403, "", unauthorized}, {502, "", serverError}})
}

func newFCMFixture(t *testing.T) (*fixture, *fakeProvider) {
	t.Helper()
	s := newFakeProvider(t, true)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	config := fcmWithKey(t, inPEM(t, key), s.URL+"/token")
	config.URL = s.URL
	return newFixture(t, Config{FCM: config}, func(w *Worker) {
		s.trusted(w)
		w.tenant(1).providers[pb.PushAddress_FCM].(*fcm).token.Store(&oauth2.Token{AccessToken: "x", Expiry: time.Now().Add(time.Hour)})
	}), s
}

func android(token string) *pb.PushAddress {
	return &pb.PushAddress{Provider: pb.PushAddress_FCM, Token: token}
}

func googleError(code string) string {
	return fmt.Sprintf(`{"error":{"details":[{"errorCode":%q}]}}`, code)
}

// See firebase.google.com/docs/cloud-messaging/error-codes.
func TestFCM_DocumentedResponses(t *testing.T) {
	t.Parallel()
	fx, s := newFCMFixture(t)
	wantOutcomes(t, fx, s, android, googleError, []documentedResponse{
		{400, "INVALID_ARGUMENT", refused},
		{401, "THIRD_PARTY_AUTH_ERROR", refused},
		{403, "SENDER_ID_MISMATCH", refused},
		{404, "UNREGISTERED", gone},
		{404, "", unauthorized},
		{429, "QUOTA_EXCEEDED", throttled},
		{500, "INTERNAL", serverError},
		{503, "UNAVAILABLE", serverError},
	})
}

func TestFCM_LogsWhyKeyIsRefused(t *testing.T) {
	t.Parallel()
	s := newFakeProvider(t, true)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	config := FCM{KeyFile: inFile(t, fcmWithKey(t, inPEM(t, key), s.URL+"/token").Key), URL: s.URL}
	oauthError := func(code string) string { return fmt.Sprintf(`{"error":%q}`, code) }
	wantOutcomes(t, newFixture(t, Config{FCM: config}, s.trusted), s, android, oauthError, []documentedResponse{{400, "invalid_grant", unauthorized}})
}

func TestFCM_WaitsAMinuteForQuota(t *testing.T) {
	t.Parallel()
	fx, s := newFCMFixture(t)
	fx.register("bob", android("bob"))
	start := time.Now()
	fx.say(fx.direct("bob"), "hello")
	s.next().reply(http.StatusTooManyRequests, googleError("QUOTA_EXCEEDED"))
	fx.counted("fcm", throttled, 1)
	if delay := time.UnixMilli(fx.queue("bob").NotBefore).Sub(start); delay < time.Minute-time.Second {
		t.Errorf("the next attempt is after %v, want a minute", delay)
	}
}

// See RFC 8030, Apple's "Sending web push notifications in web apps and browsers", and Microsoft's "Push notification
// service request and response headers".
func TestWebPush_DocumentedResponses(t *testing.T) {
	t.Parallel()
	for host, all := range map[string][]documentedResponse{
		"web.push.apple.com": {
			{400, "BadWebPushRequest", refused},
			{403, "BadJwtToken", unauthorized},
			{410, "", gone},
			{413, "PayloadTooLarge", refused},
			{429, "TooManyRequests", throttled},
		},
		"wns2-par02p.notify.windows.com": {
			{404, "", gone},
			{406, "", throttled},
			{408, "", serverError},
			{503, "", serverError},
		},
	} {
		fx, s := newBrowserFixture(t, host)
		browser := func(token string) *pb.PushAddress { return subscription("https://" + host + "/" + token) }
		wantOutcomes(t, fx, s, browser, appleError, all)
	}
}
