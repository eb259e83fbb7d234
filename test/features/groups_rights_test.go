package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func (s *server) restrict(by entity.Caller, id uint64, whom entity.Caller, denies ...pb.Right_Kind) {
	s.T.Helper()
	do[*pb.RestrictMemberResponse](s, by, "Groups.Restrict", &pb.RestrictMemberRequest{ConversationId: id, UserId: whom.User, Denies: denies})
}

func (s *server) adminLog(c entity.Caller, id uint64) string {
	s.T.Helper()
	return do[*pb.AdminLogResponse](s, c, "Groups.AdminLog", &pb.AdminLogRequest{ConversationId: id}).String()
}

func contentOf(t *testing.T, text string) *pb.Content {
	c := &pb.Content{}
	if err := prototext.Unmarshal([]byte(text), c); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestGroups_ContentRightsApplyToEveryMethod(t *testing.T) {
	t.Parallel()
	const image, video = `image{media{ref:"a"}}`, `video{media{ref:"b"} poster{media{ref:"c"}}}`
	for _, c := range []struct {
		right   pb.Right_Kind
		content string
		needs   bool
	}{
		{pb.Right_SEND_IMAGES, image, true},
		{pb.Right_SEND_IMAGES, `sticker{media{ref:"a"}}`, true},
		{pb.Right_SEND_IMAGES, `link{url:"https://u" media{ref:"a"}}`, true},
		{pb.Right_SEND_IMAGES, `album{items{` + image + `} items{` + video + `}}`, true},
		{pb.Right_SEND_IMAGES, `album{items{` + image + `} items{video{media{ref:"b"}}}}`, true},
		{pb.Right_SEND_IMAGES, video, false},
		{pb.Right_SEND_IMAGES, `video{media{ref:"b"}}`, false},
		{pb.Right_SEND_VIDEOS, `album{items{` + image + `} items{` + video + `}}`, true},
		{pb.Right_SEND_VOICE, `voice{media{ref:"a"}}`, true},
		{pb.Right_SEND_FILES, `file{media{ref:"a"} name:"a"}`, true},
		{pb.Right_SEND_LINKS, `link{url:"https://u"}`, true},
		{pb.Right_SEND_LINKS, `text{text:"see HTTPS://a"}`, true},
		{pb.Right_SEND_LINKS, `text{text:"see t.me/a"}`, true},
		{pb.Right_SEND_LINKS, `text{text:"see WWW.shop.de"}`, true},
		{pb.Right_SEND_LINKS, `text{text:"a.b.shop.COM!"}`, true},
		{pb.Right_SEND_LINKS, `text{text:"here" entities{type:"link" length:4 value:"https://u"}}`, true},
		{pb.Right_SEND_LINKS, `image{media{ref:"a"} caption:"shop.com"}`, true},
		{pb.Right_SEND_LINKS, `voice{media{ref:"a"} caption:"a" caption_entities{type:"link" length:1 value:"https://shop.com"}}`, true},
		{pb.Right_SEND_LINKS, `location{name:"shop.com"}`, true},
		{pb.Right_SEND_LINKS, `text{text:"Fix main.go.Come at 7.30/8... Information."}`, false},
	} {
		s := newServer(t)
		ann, bob := s.SignUp("ann"), s.SignUp("bob")
		team := s.CreateGroup(ann)
		own := s.CreateGroup(bob)
		content := contentOf(t, c.content)
		s.Join(bob, team)
		mine := s.Send(bob, team, "plain")
		elsewhere := do[*pb.SendResponse](s, bob, "Messages.Send", &pb.SendRequest{ConversationId: own, Content: content}).Seq
		later := func() *pb.ScheduleRequest {
			return &pb.ScheduleRequest{ConversationId: team, Content: content, At: s.Now().Add(time.Minute).UnixMilli()}
		}
		do[*pb.ScheduleResponse](s, bob, "Timers.Schedule", later())
		s.restrict(ann, team, bob, c.right)
		s.moveTime(time.Minute)
		if len(s.texts(ann, team)) == 1 != c.needs {
			t.Errorf("without %s, %s was scheduled before: the group has %q", c.right, c.content, s.texts(ann, team))
		}
		for method, req := range map[string]proto.Message{
			"Messages.Send":    &pb.SendRequest{ConversationId: team, Content: content},
			"Messages.Edit":    &pb.EditRequest{ConversationId: team, Seq: mine, Content: content},
			"Messages.Forward": &pb.ForwardRequest{ConversationId: own, ToConversationId: team, Seqs: []uint64{elsewhere}},
			"Timers.Schedule":  later(),
		} {
			if _, refused := s.Try(bob, method, req); (refused != nil) != c.needs || c.needs && refused.Code != entity.Denied {
				t.Errorf("without %s, %s of %s: %v, want a refusal: %v", c.right, method, c.content, refused, c.needs)
			}
		}
	}
}

func TestGroups_ContentRightsApplyToPostsAndComments(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	tribe := s.createPublicTribe(ann)
	s.Join(bob, tribe)
	thread := do[*pb.OpenThreadResponse](s, bob, "Comments.Open", &pb.OpenThreadRequest{
		ConversationId: tribe,
		Seq:            s.Send(ann, tribe, "a post"),
	}).ConversationId
	s.restrict(ann, tribe, bob, pb.Right_SEND_IMAGES, pb.Right_SEND_LINKS)
	for content, to := range map[string]uint64{
		`post{items{image{media{ref:"a"}}}}`: tribe, `post{link{url:"https://u"}}`: tribe, `post{text{text:"shop.com"}}`: tribe,
		`image{media{ref:"a"}}`: thread, `text{text:"shop.com"}`: thread,
	} {
		_, refused := s.Try(bob, "Messages.Send", &pb.SendRequest{ConversationId: to, Content: contentOf(t, content)})
		if refused == nil || refused.Code != entity.Denied {
			t.Errorf("%s: %v, want denied", content, refused)
		}
	}
	s.Send(bob, thread, "words")
	do[*pb.SendResponse](s, bob, "Messages.Send", &pb.SendRequest{ConversationId: tribe, Content: contentOf(t, `post{text{text:"words"}}`)})
}

func TestGroups_RestrictionSyncsOnlyToItsTarget(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	cat := s.SignUp("cat")
	team := s.CreateGroup(ann)
	s.Join(bob, team)
	s.Join(cat, team)
	_, bobs, _ := s.syncAll(bob, "", &pb.SyncRequest{})
	_, cats, _ := s.syncAll(cat, "", &pb.SyncRequest{})
	s.restrict(ann, team, bob, pb.Right_SEND)
	if got, _, _ := s.syncAll(bob, bobs, &pb.SyncRequest{}); !strings.Contains(fmt.Sprint(got), "restriction") {
		t.Errorf("bob's sync = %v, want his restriction", got)
	}
	if got, _, _ := s.syncAll(cat, cats, &pb.SyncRequest{}); len(got) > 0 {
		t.Errorf("cat's sync = %v, want nothing", got)
	}
}

func TestGroups_AdminLogKeepsOriginalOnlyIfAllowed(t *testing.T) {
	t.Parallel()
	const secret = "tulips"
	for name, c := range map[string]struct {
		kept bool
		says func(s *server, ann, bob entity.Caller, tribe uint64) (in, seq uint64)
	}{
		"a post": {true, func(s *server, _, bob entity.Caller, tribe uint64) (uint64, uint64) {
			return tribe, s.Send(bob, tribe, secret)
		}},
		"without the policy": {false, func(s *server, _, bob entity.Caller, tribe uint64) (uint64, uint64) {
			s.SetLimits(nil)
			return tribe, s.Send(bob, tribe, secret)
		}},
		"shortly before the tenant deletes it": {false, func(s *server, _, bob entity.Caller, tribe uint64) (uint64, uint64) {
			s.SetLimits(map[string]any{"admin_log_originals": true, "message_ttl": 47 * time.Hour})
			return tribe, s.Send(bob, tribe, secret)
		}},
		"in a small group": {false, func(s *server, ann, bob entity.Caller, _ uint64) (uint64, uint64) {
			team := s.CreateGroup(ann)
			s.Join(bob, team)
			return team, s.Send(bob, team, secret)
		}},
		"for fewer": {false, func(s *server, _, bob entity.Caller, tribe uint64) (uint64, uint64) {
			return tribe, do[*pb.SendResponse](s, bob, "Messages.Send", &pb.SendRequest{
				ConversationId: tribe,
				Content:        pb.TextContent(secret),
				Readers:        &pb.Readers{Kind: pb.Readers_ONLY_ME},
			}).Seq
		}},
		"with auto-delete": {false, func(s *server, ann, bob entity.Caller, tribe uint64) (uint64, uint64) {
			do[*pb.SetAutoDeleteResponse](s, ann, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: tribe, Seconds: 86400})
			return tribe, s.Send(bob, tribe, secret)
		}},
		"a forwarded copy": {false, func(s *server, _, bob entity.Caller, tribe uint64) (uint64, uint64) {
			own := s.CreateGroup(bob)
			seq := s.Send(bob, own, secret)
			made := do[*pb.ForwardResponse](s, bob, "Messages.Forward", &pb.ForwardRequest{ConversationId: own, ToConversationId: tribe, Seqs: []uint64{seq}})
			do[*pb.RevokeResponse](s, bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: tribe, Seq: made.Seqs[0]})
			return own, seq
		}},
	} {
		s := newServer(t)
		s.SetLimits(map[string]any{"admin_log_originals": true})
		ann, bob := s.SignUp("ann"), s.SignUp("bob")
		tribe := s.createPublicTribe(ann)
		s.Join(bob, tribe)
		in, seq := c.says(s, ann, bob, tribe)
		do[*pb.RevokeResponse](s, bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: in, Seq: seq})
		s.moveTime(48*time.Hour - time.Minute)
		if s.CountRowsWith(secret) > 0 != c.kept || strings.Contains(s.adminLog(ann, tribe), secret) != c.kept {
			t.Errorf("%s: %d rows have the text, the log is %s; want it kept: %v", name, s.CountRowsWith(secret), s.adminLog(ann, tribe), c.kept)
		}
		s.moveTime(6 * time.Minute)
		if s.CountRowsWith(secret) > 0 {
			t.Errorf("%s: the text is still stored after 48 hours and 5 minutes", name)
		}
	}
}

func TestGroups_OriginalsRespectVisibilityAndErasure(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimits(map[string]any{"admin_log_originals": true, "large_above": 2, "small_below": 1, "account_delete_messages": false})
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	cat := s.SignUp("cat")
	dan := s.SignUp("dan")
	team := s.CreateGroup(ann)
	hidden := true
	do[*pb.ChangeGroupResponse](s, ann, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: team, HistoryHidden: &hidden})
	s.Join(bob, team)
	s.Join(cat, team)
	kept := do[*pb.GetGroupResponse](s, cat, "Groups.Get", &pb.GetGroupRequest{ConversationId: team}).OriginalsKeptMs
	if kept != (48 * time.Hour).Milliseconds() {
		t.Errorf("members are told of %d ms, want 48 hours", kept)
	}
	seq := s.Send(bob, team, "tulips")
	s.Join(dan, team)
	do[*pb.SetRoleResponse](s, ann, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: team, UserId: dan.User, Role: pb.Role_ADMIN})
	do[*pb.EditResponse](s, bob, "Messages.Edit", &pb.EditRequest{ConversationId: team, Seq: seq, Content: pb.TextContent("roses")})
	if log := s.adminLog(ann, team); !strings.Contains(log, "tulips") || !strings.Contains(log, "roses") {
		t.Errorf("the owner's log = %s, want both texts", log)
	}
	if log := s.adminLog(dan, team); strings.Contains(log, "EDITED") || !strings.Contains(log, "RANK_CHANGED") {
		t.Errorf("the log of a later admin = %s, want their promotion without the edit", log)
	}
	s.DeleteAccount(bob)
	if s.CountRowsWith("tulips") > 0 {
		t.Error("the original has outlived its author")
	}
}

func TestGroups_AdminLogIsReadAndPurgedInPages(t *testing.T) {
	t.Parallel()
	const people = 450
	s := newServer(t)
	ann := s.SignUp("ann")
	team := s.CreateGroup(ann)
	for i := range people {
		s.Join(caller(1, fmt.Sprint("p", i)), team)
	}
	for user, want := range map[string]int{"": people, "p0": 1} {
		got := 0
		req := &pb.AdminLogRequest{ConversationId: team, UserId: user}
		for first := true; first || req.Cursor != ""; first = false {
			page := do[*pb.AdminLogResponse](s, ann, "Groups.AdminLog", req)
			got = got + len(page.Acts)
			req.Cursor = page.Cursor
		}
		if got != want {
			t.Errorf("the log about %q has %d entries, want %d", user, got, want)
		}
	}
	s.moveTime(49 * time.Hour)
	if err := s.Rows().Scan(nil, nil, false, func(key, _ []byte) bool {
		table, _ := s.Registry.TableOf(key)
		if strings.HasPrefix(table, "AdminLog") {
			t.Errorf("a row of %s is left", table)
		}
		return !t.Failed()
	}); err != nil {
		t.Fatal(err)
	}
}

func TestGroups_JoinRequestLeavesNoRows(t *testing.T) {
	t.Parallel()
	for _, then := range []string{"waits", "declined", "banned"} {
		s := newServer(t)
		ann, bob := s.SignUp("ann"), s.SignUp("robert")
		team := do[*pb.CreateGroupResponse](s, ann, "Groups.Create", &pb.CreateGroupRequest{Name: "team", JoinRule: pb.JoinRule_BY_REQUEST}).ConversationId
		do[*pb.AskToJoinResponse](s, bob, "Groups.AskToJoin", &pb.AskToJoinRequest{ConversationId: team, Text: "tulips"})
		switch then {
		case "declined":
			do[*pb.DecideJoinRequestResponse](s, ann, "Groups.Decide", &pb.DecideJoinRequestRequest{ConversationId: team, UserId: bob.User})
		case "banned":
			do[*pb.RemoveResponse](s, ann, "Groups.Remove", &pb.RemoveRequest{
				ConversationId: team,
				UserId:         bob.User,
				Until:          s.Now().Add(time.Hour).UnixMilli(),
			})
		}
		s.DeleteAccount(bob)
		if err := s.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
			if table, _ := s.Registry.TableOf(key); entity.RefOfKey(key).Kind == pb.Kind_CONVERSATION && strings.Contains(string(val), bob.User) {
				t.Errorf("%s: a row of %s names them", then, table)
			}
			return true
		}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestGroups_JoinRequestCarriesNoTextToMinor(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	kim, _ := s.declareAge("kim", "2011-06-15")
	ned, _ := s.declareAge("ned", "1980-06-15")
	team := do[*pb.CreateGroupResponse](s, kim, "Groups.Create", &pb.CreateGroupRequest{Name: "team", JoinRule: pb.JoinRule_BY_REQUEST}).ConversationId
	do[*pb.AskToJoinResponse](s, ned, "Groups.AskToJoin", &pb.AskToJoinRequest{ConversationId: team, Text: "write to me"})
	got := do[*pb.ListJoinRequestsResponse](s, kim, "Groups.Requests",
		&pb.ListJoinRequestsRequest{ConversationId: team}).Requests
	if len(got) != 1 || got[0].Text != "" {
		t.Errorf("requests = %v, want one without its text", got)
	}
}

func TestGroups_RolesLinksAndRequestsAreLimited(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	team := s.CreateGroup(ann)
	s.Join(bob, team)
	ask := func(c entity.Caller, id uint64) *entity.Error {
		_, refused := s.Try(c, "Groups.AskToJoin", &pb.AskToJoinRequest{ConversationId: id})
		return refused
	}
	closed := func() uint64 {
		return do[*pb.CreateGroupResponse](s, ann, "Groups.Create", &pb.CreateGroupRequest{Name: "team", JoinRule: pb.JoinRule_BY_REQUEST}).ConversationId
	}
	link := func(c entity.Caller) func(int) *entity.Error {
		return func(int) *entity.Error {
			_, refused := s.Try(c, "Groups.CreateLink", &pb.CreateInviteLinkRequest{ConversationId: team})
			return refused
		}
	}
	busy := closed()
	for _, c := range []struct {
		what string
		most int
		one  func(i int) *entity.Error
	}{
		{"roles", 50, func(i int) *entity.Error {
			_, refused := s.Try(ann, "Groups.CreateRole", &pb.CreateCustomRoleRequest{
				ConversationId: team,
				Name:           fmt.Sprint(i),
				Allows:         []pb.Right_Kind{pb.Right_BAN},
			})
			return refused
		}},
		{"moderators", 100, func(i int) *entity.Error {
			s.Join(caller(1, fmt.Sprint("m", i)), team)
			_, refused := s.Try(ann, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: team, UserId: fmt.Sprint("m", i), Give: []uint32{1}})
			return refused
		}},
		{"links of a member", 5, link(bob)},
		{"other links", 195, link(ann)},
		{"requests of a person", 20, func(int) *entity.Error { return ask(bob, closed()) }},
		{"requests to a group", 500, func(i int) *entity.Error { return ask(caller(1, fmt.Sprint("p", i)), busy) }},
	} {
		for i := range c.most + 1 {
			if refused := c.one(i); (refused != nil) != (i == c.most) || refused != nil && refused.Code != entity.TooLarge {
				t.Fatalf("%s: number %d: %v, want too_large only after %d", c.what, i+1, refused, c.most)
			}
		}
	}
	if s.verify("at the limits") > 0 {
		t.Error("the rows do not agree")
	}
}

func TestGroups_ServerKeyReadsNoMessageInAdminLog(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimits(map[string]any{"admin_log_originals": true})
	ann := s.SignUp("ann")
	key := entity.KeyCaller(1, "shop", "")
	tribe := s.createPublicTribe(ann)
	do[*pb.RevokeResponse](s, key, "Messages.Revoke", &pb.RevokeRequest{ConversationId: tribe, Seq: s.Send(ann, tribe, "canary")})
	if got := s.adminLog(key, tribe); strings.Contains(got, "canary") || !strings.Contains(s.adminLog(ann, tribe), "canary") {
		t.Errorf("the key reads %s; want the words only for the owner", got)
	}
}
