package server_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"kith.example/internal/server/servertest"
)

// nativeFix is what the Android plugin posts.
const nativeFix = `{"latitude":59.34,"longitude":18.07,"accuracy":9.2,"altitude":null,"altitudeAccuracy":null,` +
	`"simulated":false,"speed":null,"bearing":0.2,"time":1700000000000,"source":"native"}`

// A liveShare is one of Ann's live locations, and its token.
type liveShare struct {
	ID    json.Number `json:"conversation_id"`
	Seq   json.Number `json:"seq"`
	Token string      `json:"token"`
}

func (l liveShare) request() string {
	return fmt.Sprintf(`{"conversation_id":%s,"seq":%s,"near_m":500}`, l.ID, l.Seq)
}

// startLiveShare shares Ann's location with a new group.
func startLiveShare(t *testing.T, ann httpClient, name string) (l liveShare) {
	t.Helper()
	ann.call("Consents.Give", `{"request_id":%q,"purpose":"live_location","version":1}`, name)
	must(t, json.Unmarshal([]byte(ann.call("Groups.Create", `{"request_id":"group %[1]s","name":%[1]q}`, name).Text), &l))
	must(t, json.Unmarshal([]byte(ann.call("Live.Start", `{"request_id":"start","conversation_id":%s,"seconds":900}`, l.ID).Text), &l))
	servertest.Eventually(t, "the live location is listed", func() bool { return strings.Contains(ann.call("Live.Own", "{}").Text, l.ID.String()) })
	must(t, json.Unmarshal([]byte(ann.request("POST", "/v1/live/token", []byte(l.request())).Want(t, 200, "").Text), &l))
	return l
}

func (s *testServer) postFix(t *testing.T, body string, tokens ...string) servertest.Response {
	t.Helper()
	return s.anonymousClient(t).request("POST", "/v1/live/fix", []byte(body), bearer(strings.Join(tokens, ","))...)
}

func TestLiveFixes_TokenMovesOnlyItsShare(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	hikers := startLiveShare(t, ann, "Hikers")
	family := startLiveShare(t, ann, "Family")
	list := func(l liveShare) string { return ann.call("Live.List", `{"conversation_id":%s}`, l.ID).Text }

	s.postFix(t, nativeFix, hikers.Token).Want(t, 204, "")
	wantContains(t, "the live location", list(hikers), `"latitude":59.34`, `"longitude":18.07`, `"accuracy_m":10`, `"heading":360`, `"near_m":500`)
	if got := list(family); strings.Contains(got, "latitude") {
		t.Errorf("the other live location = %s, want no position", got)
	}
	s.postFix(t, nativeFix, "expired", family.Token).Want(t, 204, "")
	wantContains(t, "the other live location", list(family), `"latitude":59.34`)

	httpClient{t, s.HTTPURL(), bearer(hikers.Token)}.tryCall("Live.Own", "{}").Want(t, 401, "")
	ann.request("POST", "/v1/live/fix", []byte(nativeFix)).Want(t, 401, "live_token_invalid")
	signature := hikers.Token[strings.LastIndex(hikers.Token, "."):]
	s.postFix(t, nativeFix, family.Token[:strings.LastIndex(family.Token, ".")]+signature).Want(t, 401, "live_token_invalid")
}

func TestLiveFixes_OnlyTheSharingDeviceGetsAToken(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	share := startLiveShare(t, s.clientFor(t, "ann"), "Hikers")
	laptop := httpClient{t, s.HTTPURL(), bearer(s.DeviceToken(t, "ann", "laptop", 0))}
	for _, other := range []httpClient{laptop, s.clientFor(t, "bob")} {
		other.request("POST", "/v1/live/token", []byte(share.request())).Want(t, 403, "live_token_denied")
	}
}

func TestLiveFixes_EndWithSharing(t *testing.T) {
	t.Parallel()
	for method, request := range map[string]string{
		"Live.Stop":         `{"request_id":"end","conversation_id":ID,"seq":SEQ}`,
		"Consents.Withdraw": `{"request_id":"end","purpose":"live_location"}`,
		"Devices.SignOut":   `{"request_id":"end","device_id":"phone"}`,
	} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, t.TempDir())
			ann := s.clientFor(t, "ann")
			share := startLiveShare(t, ann, "Hikers")
			ann.call(method, "%s", strings.NewReplacer("ID", share.ID.String(), "SEQ", share.Seq.String()).Replace(request))
			s.postFix(t, nativeFix, share.Token).Want(t, 404, "live_location_ended")
		})
	}
}

func TestLiveFixes_RejectBadInput(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	share := startLiveShare(t, ann, "Hikers")
	for _, body := range []string{"", "[]", "{}", `{"latitude":59.34}`, `{"latitude":"59.34","longitude":18}`} {
		s.postFix(t, body, share.Token).Want(t, 400, "latitude and longitude")
	}
	s.postFix(t, `{"latitude":91,"longitude":18}`, share.Token).Want(t, 400, "invalid_coordinates")
	s.postFix(t, `{"latitude":59,"longitude":18,"accuracy":1e99}`, startLiveShare(t, ann, "Family").Token).Want(t, 400, "accuracy_m")
	s.postFix(t, nativeFix, strings.Repeat("a,", 16)).Want(t, 400, "at most 16 tokens")
	s.postFix(t, strings.Repeat(" ", 5000), share.Token).Want(t, 413, "")
	s.anonymousClient(t).request("POST", "/v1/live/fix", []byte(nativeFix)).Want(t, 401, "token_required")
}
