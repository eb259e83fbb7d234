package server_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"kith.example/internal/server/servertest"
)

func TestInvitePreviews_ShowOnlyWorkingLinks(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	visitor := s.anonymousClient(t)
	preview := func(request string, status int, part string) servertest.Response {
		t.Helper()
		return visitor.tryCall("InvitePreviews.Get", "%s", request).Want(t, status, part)
	}

	ann.call("Profiles.Change", `{"first_name":"Ann","avatar":%q}`, s.Upload(t, "ann", "me.png", blankPNG(t, 40)))
	personal := fmt.Sprintf(`{"link":%q}`, ann.call("PersonalLinks.Create", `{}`).Field("token"))
	preview(personal, 200, `"name":"Ann"`).Want(t, 200, `"photo_mime":"image/png"`)
	ann.call("Privacy.Set", `{"act":"SEE_PROFILE","audience":"CONTACTS"}`)
	preview(personal, 200, `"name":"Ann"`).WantNot(t, "photo")
	ann.call("PersonalLinks.Revoke", `{}`)
	preview(personal, 404, "invite_not_found")

	var group struct {
		ID json.Number `json:"conversation_id"`
	}
	var created struct{ Link struct{ Token string } }
	s.MustCall(t, "ann", "Groups.Create", `{"name":"Choir","join_rule":"OPEN"}`, &group)
	ann.call("Groups.Change", `{"conversation_id":%s,"photo":%q}`, group.ID, s.Upload(t, "ann", "choir.png", blankPNG(t, 50)))
	s.MustCall(t, "ann", "Groups.CreateLink", fmt.Sprintf(`{"conversation_id":%s}`, group.ID), &created)
	preview(fmt.Sprintf(`{"conversation_id":%s,"link":%q}`, group.ID, created.Link.Token), 200, `"name":"Choir"`).Want(t, 200, `"photo_mime":"image/png"`)
	preview(fmt.Sprintf(`{"conversation_id":%s,"link":"1-wrong"}`, group.ID), 404, "invite_not_found")
	preview(`{"conversation_id":12345,"link":"1-wrong"}`, 404, "invite_not_found")

	for range 200 {
		if visitor.tryCall("InvitePreviews.Get", "%s", personal).Field("reason") == "invite_preview_rate_limited" {
			return
		}
	}
	t.Error("200 previews were not rate-limited")
}
