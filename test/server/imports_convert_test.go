package server_test

import (
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/server/servertest"
)

func TestImportConvert_ReturnsRecordsOrAClearError(t *testing.T) {
	t.Parallel()
	ann := startServer(t, t.TempDir()).clientFor(t, "ann")
	convert := func(query, file string) servertest.Response {
		return ann.request("POST", "/v1/imports/convert?"+query, []byte(file))
	}
	const chat = "03/04/25, 10:00 - Bob: Hello\n"
	convert("", chat).Want(t, 400, "ambiguous_date_order")
	got := convert("date_order=dmy&time_zone=Europe/Berlin&filename=WhatsApp+Chat+with+Hikers.zip", chat)
	got.Want(t, 200, `"name":"Hikers"`).Want(t, 200, `"at":1743667200000`)
	if kind := got.Header.Get("Content-Type"); kind != "application/x-ndjson" {
		t.Errorf("Content-Type = %q, want application/x-ndjson", kind)
	}
	convert("", `{"name":"News","type":"public_channel","id":1,"messages":[]}`).Want(t, 200, `{"source_id":"telegram:channel1","name":"News"}`)
	convert("date_order=dmy", strings.Repeat(chat, 10_000)).Want(t, 200, `-10000"`)

	convert("date_order=mdy", "31/12/24, 10:00 - Bob: Hello").Want(t, 400, "date_order_invalid")
	convert("time_zone=Mars", chat).Want(t, 400, "time_zone")
	convert("", "").Want(t, 400, "import_format_unknown")
	convert("", `{"direct":{"user_id":"ann","peer_id":"bob"}}`).Want(t, 400, "import_format_unknown")
	convert("", `{"chats":{"list":[{"id":1,"messages":[]}]}}`).Want(t, 400, "import_has_several_chats")
}

func TestImportConvert_RequiresThePolicy(t *testing.T) {
	t.Parallel()
	ann := startServer(t, t.TempDir(), "tenants.demo.policy.user_imports=false").clientFor(t, "ann")
	ann.request("POST", "/v1/imports/convert", []byte("31/12/24, 10:00 - Bob: Hello")).Want(t, 403, "user_imports_disabled")
}

func TestImportConvert_RejectsLimitedUser(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.MustCall(t, "eve", "Profiles.Change", `{"first_name":"Eve"}`, &struct{}{})
	limit := &pb.ImposeSanctionRequest{Sanction: &pb.Sanction{Kind: pb.Sanction_LIMITED, CaseId: 1, Automated: true}}
	_, err := s.CallAs(entity.UserCaller(s.Tenants.Named("demo").Number, "eve", ""), "Sanctions.Impose", limit)
	must(t, err)
	s.Post(t, "imports/convert", "31/12/24, 10:00 - Bob: Hello", bearer(s.DeviceToken(t, "eve", "laptop", 0))...).Want(t, 403, "account_limited")
}

// The fixture of TestPools_OnePartyCannotStarveAnother checks messages with a webhook, which disables user imports.
func TestImportConvert_SharesItsSlots(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	use := poolUse{request: func() error {
		return statusError(ann.request("POST", "/v1/imports/convert", []byte("31/12/24, 10:00 - Bob: Hello")))
	}}
	pools := s.Tenants.Limiter().Pools()
	pool := pools[slices.IndexFunc(pools, func(p *limiter.Pool) bool { return p.Stats().Name == "import_conversions" })]
	demo := s.Tenants.Named("demo").Number
	use.wantServed(t, pool, "another account", accountsOf(1, demo))
	use.wantRejected(t, pool, limiter.PartyOf(entity.UserCaller(demo, "ann", "")))
}
