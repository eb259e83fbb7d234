package server_test

import (
	"fmt"
	"strings"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

func TestReports_ReportedUserCannotDestroyEvidence(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ method, request string }{
		{"Tribes.Create", `"name":"Paddlers","visibility":"PUBLIC"`},
		{"Groups.Create", `"name":"Crew","join_rule":"OPEN"`},
		{"Channels.Create", `"name":"News","public":true`},
		{"Directs.Open", `"user_id":"bob"`},
	} {
		t.Run(c.method, func(t *testing.T) {
			t.Parallel()
			hook := newWebhookEndpoint(t)
			s := startServer(t, t.TempDir(), hook.settings...)
			eve := s.clientFor(t, "eve")
			bob := s.clientFor(t, "bob")
			file := randomBytes(1000)
			key := httpClient{t, s.HTTPURL(), bearer(s.runKey(t, adminapi.KeysRequest{Create: "desk", Scopes: []string{"moderate"}}, ""))}
			bob.call("Profiles.Change", `{"first_name":"Bob"}`)
			chat := eve.call(c.method, `{"request_id":"1",%s}`, c.request).Field("conversation_id")
			if c.method != "Directs.Open" {
				bob.call("Groups.Join", `{"conversation_id":%s}`, chat)
			}
			sent := eve.sendFile(chat, "file", eve.upload(file, "name=evidence.bin"))
			s.AwaitSettled()
			bob.call("Reports.Send", `{"conversation_id":%s,"seq":%s,"reason":"CHILD_SAFETY"}`, chat, sent.seq)
			if body := hook.await(t, "case.queued"); strings.Contains(body, `"bob"`) {
				t.Errorf("the webhook received %s, which names the reporter", body)
			}
			s.AwaitSettled()

			eve.call("Files.Delete", `{"ref":%q}`, sent.ref)
			eve.call("Messages.Revoke", `{"conversation_id":%s,"seq":%s}`, chat, sent.seq)
			key.call("Users.Suspend", `{"user_id":"eve","reason":"abuse"}`)
			eve.call("Accounts.Delete", `{"user_id":"eve"}`)
			id := key.call("Cases.List", `{"queue":"MODERATOR"}`).Field("id")
			path := fmt.Sprintf("/v1/files/%s?case_id=%s", sent.ref, id)
			key.request("GET", path, nil).Want(t, 403, "case_claim_required")
			key.call("Cases.Claim", `{"case_id":%s}`, id)
			servertest.Eventually(t, "the erasure reaches the case", func() bool {
				return strings.Contains(key.call("Cases.Get", `{"case_id":%s}`, id).Text, `"about_erased":true`)
			})
			s.AwaitSettled()

			key.call("Cases.List", `{"queue":"MODERATOR"}`).Want(t, 200, `"severe":true`)
			key.wantFile(path, file)
			s.anonymousClient(t).wantFile(key.call("Files.Link", `{"file":{"ref":%q,"case_id":%s}}`, sent.ref, id).Field("path"), file)
			bob.request("GET", path, nil).Want(t, 404, "file_not_found")
			s.openConsole(t).await("/admin/overview", "Cases need review")

			key.call("Cases.Decide", `{"case_id":%s,"decision":{"outcome":"DISMISS"}}`, id)
			s.awaitFileCount(t, 0)
			bob.call("Cases.Mine", `{}`).Want(t, 200, "DISMISS")
		})
	}
}
