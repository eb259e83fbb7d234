package clients

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// transport is a protocol and an encoding for calling methods.
type transport struct {
	name string
	call func(t *testing.T, who *person, method string, req object) (object, error)
}

// transports returns every transport. Each user has one device per transport, so that only the transport differs.
func transports() []transport {
	all := []transport{
		{"http json", overHTTP(asJSON)},
		{"http protobuf", overHTTP(asProto)},
	}
	for _, d := range dialects {
		phones := map[string]*device{}
		all = append(all, transport{"socket " + d.name, func(t *testing.T, who *person, method string, req object) (object, error) {
			if phones[who.id] == nil {
				phones[who.id] = who.device(t, "phone", d)
			}
			return phones[who.id].call(timeoutContext(t), method, req)
		}})
	}
	return all
}

func overHTTP(c codec) func(*testing.T, *person, string, object) (object, error) {
	return func(t *testing.T, who *person, method string, req object) (object, error) {
		return who.server.post(who.token(t, "phone"), method, req, c)
	}
}

// outcome formats the result of a call for comparison across transports, omitting values that vary between runs. For an
// error, it checks the transport's numeric code and returns the error code, message and reason.
func outcome(t *testing.T, w *fixture, reply object, err error) string {
	t.Helper()
	if err == nil {
		for _, name := range []string{"members", "read"} { // These lists are ordered by the users' numbers.
			people, _ := reply[name].([]any)
			slices.SortFunc(people, func(a, b any) int {
				return strings.Compare(w.anonymous(fmt.Sprint(a)), w.anonymous(fmt.Sprint(b)))
			})
		}
		return "ok " + w.anonymous(fmt.Sprint(reply))
	}
	var r *refusal
	if !errors.As(err, &r) {
		t.Errorf("neither a reply nor a refusal: %v", err)
		return "?"
	}
	status, known := statuses[r.Code]
	if !known || r.status != 0 && r.status != status || r.status == 0 && codes[r.wire] != r.Code {
		t.Errorf("a refusal has the wrong numbers: %v", r)
	}
	if r.Code == "unsupported" {
		return r.Code // The messages differ: unknown method on WebSocket, unknown path on HTTP.
	}
	return r.Code + " " + w.anonymous(r.Detail) + " (" + r.Reason + ")"
}

// fixture is a new group with one user per role. Each transport gets its own.
type fixture struct {
	people map[string]*person
	group  uint64
	room   uint64
	direct uint64            // has the former member's message request to the owner
	seqs   map[string]uint64 // message seqs, by text
}

// roles names the users of a fixture, in the order of the expected codes in trials.
var roles = []string{"owner", "admin", "member", "former", "stranger"}

func newFixture(t *testing.T, s *server) *fixture {
	t.Helper()
	w := &fixture{people: map[string]*person{}, seqs: map[string]uint64{}}
	for i, p := range s.people(plain, roles...) {
		w.people[roles[i]] = p
		p.device(t, "desktop", speaksJSON) // Keeps the user online, so presence is the same for every transport.
	}
	owner, former := w.people["owner"], w.people["former"]
	w.group = owner.group(t, nil, w.people["admin"], w.people["member"], former)
	owner.post(t, "Groups.SetRole", object{"conversation_id": w.group, "user_id": w.people["admin"].id, "role": "ADMIN"})
	// Each caller needs separate messages to edit, revoke and delete.
	for _, caller := range roles {
		for _, what := range []string{"edit", "revoke", "delete"} {
			w.seqs[what+" "+caller] = owner.say(t, w.group, what+" "+caller)
		}
	}
	w.seqs["poll"] = owner.post(t, "Polls.Create", object{
		"conversation_id": w.group,
		"question":        "when?",
		"options":         []string{"now", "later"},
	}).number(t, "seq")
	former.post(t, "Groups.Leave", object{"conversation_id": w.group})
	owner.post(t, "Groups.Change", object{"conversation_id": w.group, "join_rule": "INVITED"})
	w.direct = former.post(t, "Directs.Open", object{"user_id": owner.id}).number(t, "conversation_id")
	w.room = owner.post(t, "Rooms.Create", object{"request_id": "room", "name": "lobby"}).number(t, "conversation_id")
	former.say(t, w.direct, "may I return?")
	return w
}

// anonymous replaces IDs and times, which differ between fixtures, with placeholders.
func (f *fixture) anonymous(s string) string {
	replace := []string{fmt.Sprint(f.group), "GROUP", fmt.Sprint(f.room), "ROOM", fmt.Sprint(f.direct), "DIRECT"}
	for _, role := range slices.Sorted(maps.Keys(f.people)) {
		replace = append(replace, f.people[role].id, role)
	}
	s = strings.NewReplacer(replace...).Replace(s)
	s = threadIDs.ReplaceAllString(s, "${1}THREAD")
	return times.ReplaceAllString(s, "TIME")
}

// threadIDs matches the IDs that remain once those of the fixture's chats have been replaced.
var threadIDs = regexp.MustCompile(`\b((?:thread|conversation)_id:)[0-9]+`)

// times matches Unix times in milliseconds, which always differ.
var times = regexp.MustCompile(`\b1[0-9]{12}\b`)

// accessCase is a call that every role makes, with the expected codes in the order of roles.
type accessCase struct {
	method string
	req    func(w *fixture, caller string) object
	want   string
}

// trials contains every method that names a conversation. A test compares it with the
// server's own list of methods.
var trials = []accessCase{
	{"Groups.Get", of(nil), "ok ok ok not_found not_found"},
	{"Groups.Activity", of(nil), "ok ok ok not_found not_found"},
	{"Groups.Members", of(nil), "ok ok ok not_found not_found"},
	{"Messages.History", of(nil), "ok ok ok ok not_found"},
	{"Messages.Send", of(object{"content": text("hi")}), "ok ok ok not_found not_found"},
	{"Previews.Set", about("edit", nil), "ok denied denied not_found not_found"},
	{"Messages.Edit", about("edit", object{"content": text("changed")}), "ok denied denied not_found not_found"},
	{"Messages.Revoke", about("revoke", nil), "ok ok denied denied not_found"},
	{"Messages.Delete", func(w *fixture, caller string) object {
		return object{"conversation_id": w.group, "seqs": []uint64{w.seqs["delete "+caller]}}
	}, "ok ok ok ok not_found"},
	{"Messages.ClearHistory", of(object{"through": 1}), "ok ok ok ok not_found"},
	{"Messages.Forward", func(w *fixture, caller string) object {
		return object{"conversation_id": w.group, "seqs": []uint64{w.seqs["edit "+caller]}, "to_conversation_id": w.group}
	}, "ok ok ok not_found not_found"},
	{"Reactions.React", about("edit", object{"emoji": []string{"👍"}}), "ok ok ok not_found not_found"},
	{"Reactions.List", of(object{"seqs": []uint64{3}}), "ok ok ok ok not_found"},
	{"Reactions.Actors", about("edit", nil), "ok ok ok ok not_found"},
	{"Encryption.Roster", of(nil), "invalid invalid invalid not_found not_found"}, // The group is not encrypted.
	{"Encryption.Ack", of(nil), "invalid invalid invalid not_found not_found"},
	{"Encryption.Verify", of(nil), "invalid invalid invalid invalid not_found"},
	{"Files.Shared", of(nil), "ok ok ok ok not_found"},
	{"Files.Openable", about("edit", nil), "invalid invalid invalid invalid not_found"}, // The message has no file.
	{"Files.Open", about("edit", nil), "invalid invalid invalid invalid not_found"},
	{"Translations.Translate", about("edit", nil), "unsupported unsupported unsupported unsupported unsupported"}, // This server has no translator.
	{"Translations.Transcribe", about("edit", nil), "unsupported unsupported unsupported unsupported unsupported"},
	{"Pins.Pin", about("edit", nil), "ok ok denied not_found not_found"},
	{"Pins.List", of(nil), "ok ok ok ok not_found"},
	{"Bots.Menu", of(nil), "ok ok ok not_found not_found"},
	{"Bots.Disclosed", of(object{"bot_id": "bot~shop_bot"}), "ok ok ok not_found not_found"},
	{"Bots.Press", poll(object{"data": "x"}), "not_found not_found not_found not_found not_found"}, // A poll has no buttons.
	{"Pins.Unpin", about("edit", nil), "ok ok denied not_found not_found"},
	{"Receipts.MarkRead", about("edit", nil), "ok ok ok not_found not_found"},
	{"Receipts.MarkDelivered", about("edit", nil), "ok ok ok not_found not_found"},
	{"Receipts.Readers", about("edit", nil), "ok denied denied not_found not_found"},
	{"Receipts.ReadThrough", about("edit", nil), "ok ok ok not_found not_found"},
	{"Payments.Form", poll(nil), "not_found not_found not_found not_found not_found"},  // A poll is not an invoice.
	{"Payments.Begin", poll(nil), "not_found not_found not_found not_found not_found"}, // A poll is not an invoice.
	{"Polls.Create", of(object{"question": "where?", "options": []string{"here"}}), "ok ok ok not_found not_found"},
	{"Polls.Vote", poll(object{"options": []uint32{1}}), "ok ok ok not_found not_found"},
	{"Polls.List", func(w *fixture, _ string) object {
		return object{"conversation_id": w.group, "seqs": []uint64{w.seqs["poll"]}}
	}, "ok ok ok ok not_found"},
	{"Polls.Voters", poll(nil), "ok ok ok not_found not_found"},
	{"Polls.Close", poll(nil), "ok ok denied not_found not_found"},
	{"Tribes.Get", of(nil), "invalid invalid invalid not_found not_found"}, // A group is not a tribe.
	{"Tribes.Change", of(nil), "invalid invalid invalid not_found not_found"},
	{"Tribes.Dissolve", of(nil), "invalid invalid invalid not_found not_found"},
	{"Tribes.Restore", of(nil), "invalid invalid invalid not_found not_found"},
	{"Tribes.MembershipLog", of(nil), "invalid invalid invalid not_found not_found"},
	{"Tribes.Groups", of(nil), "invalid invalid invalid not_found not_found"},
	{"Tribes.RemoveGroup", of(nil), "invalid invalid invalid not_found not_found"},
	{"Reports.Send", about("poll", object{"reason": "SPAM"}), "invalid ok ok ok not_found"},
	{"Posts.List", of(nil), "ok ok ok ok ok"}, // A group has no posts.
	{"Posts.Get", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Posts.Change", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Meetups.Create", of(nil), "invalid invalid invalid not_found not_found"},
	{"Meetups.List", of(nil), "ok ok ok ok ok"},
	{"Meetups.Get", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Meetups.Change", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Meetups.Move", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Meetups.Cancel", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Meetups.Answer", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Meetups.Attendees", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Meetups.RemoveAttendee", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Meetups.CheckIn", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Meetups.Download", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Posts.View", of(object{"seqs": []uint64{3}}), "ok ok ok ok ok"},
	{"Discovery.Dismiss", of(nil), "denied denied denied denied denied"}, // No user has enabled recommendations.
	{"Discovery.SetFeedback", of(nil), "denied denied denied denied denied"},
	{"Posts.Audience", of(nil), "invalid invalid invalid not_found not_found"},
	// A group has no albums.
	{"Albums.Create", of(object{"title": "Caves"}), "invalid invalid invalid not_found not_found"},
	{"Albums.List", of(nil), "ok ok ok ok ok"},
	{"Albums.Change", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Albums.Get", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Albums.Items", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Albums.Add", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Albums.Caption", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Albums.Remove", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Comments.Open", about("edit", nil), "ok ok ok not_found not_found"},
	{"Comments.List", about("edit", nil), "ok ok ok not_found not_found"},
	{"Imports.Messages", of(nil), "ok denied denied not_found not_found"},
	{"Imports.Find", of(nil), "ok denied denied not_found not_found"},
	{"Imports.Authors", of(nil), "ok ok ok not_found not_found"},
	{"Imports.Claim", of(nil), "ok ok ok not_found not_found"},
	{"Imports.DecideClaim", of(nil), "not_found denied denied not_found not_found"},
	{"Imports.DeleteAuthor", of(nil), "not_found denied denied denied not_found"},
	{"Threads.Open", about("edit", nil), "ok ok ok not_found not_found"},
	{"Threads.List", of(nil), "ok ok ok not_found not_found"},
	{"Threads.SetFollowing", about("edit", nil), "ok ok ok not_found not_found"},
	{"Threads.MarkRead", about("edit", nil), "ok ok ok not_found not_found"},
	{"Notices.MarkSeen", of(nil), "ok ok ok ok ok"},
	{"Favourites.Set", of(object{"seq": 3, "on": true}), "ok ok ok ok ok"},
	{"Browsing.Record", of(nil), "ok ok ok ok ok"},
	{"Browsing.Delete", of(nil), "ok ok ok ok ok"},
	{"Typing.Type", of(nil), "ok ok ok not_found not_found"},
	{"Rooms.SetStatus", inRoom(toward("former", object{"kind": "BANNED"})), "ok denied denied denied denied"},
	{"Rooms.Get", inRoom(of(nil)), "ok ok ok denied ok"},
	{"Rooms.AnswerOffer", inRoom(of(nil)), "not_found not_found not_found denied not_found"},
	{"Rooms.Statuses", inRoom(of(object{"cursor": "!"})), "invalid denied denied denied denied"},
	{"Rooms.Change", inRoom(of(object{"seats": 1})), "invalid denied denied denied denied"},
	{"Rooms.SetAttribute", inRoom(of(object{"key": "topic", "value": "tea"})), "ok denied denied denied denied"},
	{"Rooms.Attributes", inRoom(of(nil)), "ok ok ok denied ok"},
	// The room is empty.
	{"Rooms.Send", inRoom(of(object{"content": text("hi")})), "denied denied denied denied denied"},
	{"Rooms.People", inRoom(of(nil)), "denied denied denied denied denied"},
	{"Rooms.Dissolve", inRoom(of(nil)), "ok not_found not_found not_found not_found"},
	{"Live.Start", of(object{"seconds": 60}), "denied denied denied not_found not_found"}, // No user has given consent.
	{"Live.Move", of(object{"seq": 1, "point": object{"latitude": 1}}), "not_found not_found not_found not_found not_found"},
	{"Live.List", of(nil), "ok ok ok not_found not_found"},
	{"Live.Stop", of(object{"seq": 1}), "ok ok ok ok not_found"},
	{"Calls.Join", of(object{"call_id": 1}), "not_found not_found not_found not_found not_found"}, // The call has ended.
	{"Calls.Get", of(nil), "ok ok ok not_found not_found"},
	{"Calls.Signal", of(object{"call_id": 1}), "not_found not_found not_found not_found not_found"},
	{"Calls.Stay", of(object{"call_id": 1}), "not_found not_found not_found not_found not_found"},
	{"Calls.Leave", of(object{"call_id": 1}), "ok ok ok ok not_found"},
	{"Places.Put", of(nil), "denied denied denied not_found not_found"}, // The group is not open.
	{"Places.Get", of(nil), "ok ok ok ok ok"},
	{"Places.Remove", of(nil), "ok ok denied not_found not_found"},
	{"Modes.SetDiscreet", of(object{"on": true}), "ok ok ok not_found not_found"},
	{"Push.SetNotifyAll", of(object{"on": true}), "ok ok ok not_found not_found"},
	{"Push.GetNotifyAll", of(nil), "ok ok ok not_found not_found"},
	{"Search.Within", of(object{"filter": object{"words": "kingfisher"}}), "ok ok ok ok not_found"},
	{"Catchup.Missed", of(object{"from": 1}), "ok ok ok ok not_found"},
	{"Reminders.Set", about("edit", object{"at": time.Now().Add(time.Hour).UnixMilli()}), "ok ok ok ok not_found"},
	{"Reminders.Cancel", about("edit", nil), "ok ok ok ok ok"}, // Reads only the caller's own rows.
	{"Assistants.OpenAnswers", of(nil), "ok ok ok not_found not_found"},
	// Not an assistant's answer.
	{"Assistants.Text", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Assistants.Receipt", about("edit", nil), "not_found not_found not_found not_found not_found"},
	{"Assistants.Stop", of(object{"question": 3}), "ok ok ok not_found not_found"},
	{"Assistants.Confirm", of(object{"question": 3, "call": 1}), "expired expired expired not_found not_found"},
	// These need a server key.
	{"Streams.Start", of(nil), "denied denied denied not_found not_found"},
	{"Streams.Write", of(nil), "denied denied denied not_found not_found"},
	{"Streams.Finish", of(nil), "denied denied denied not_found not_found"},
	// This server has no assistant.
	{
		"Assistants.Grant",
		of(object{"assistant": "assistant~ask", "scope": "CONVERSATION"}),
		"not_found not_found not_found not_found not_found",
	},
	{"Search.Members", of(object{"words": "kingfisher"}), "ok ok ok not_found not_found"},
	{"Search.ForgetFrequent", of(nil), "ok ok ok not_found not_found"},
	{"Modes.SetProtected", of(object{"on": false}), "ok ok denied not_found not_found"},
	{"Timers.SetAutoDelete", of(object{"seconds": 24 * 3600}), "ok ok denied not_found not_found"},
	{"Timers.AutoDelete", of(nil), "ok ok ok not_found not_found"},
	{"Timers.Schedule", of(object{"content": text("later"), "at": time.Now().Add(time.Hour).UnixMilli()}), "ok ok ok not_found not_found"},
	{"Timers.Scheduled", of(nil), "ok ok ok ok not_found"},
	{"Timers.ChangeScheduled", of(object{"id": 1, "content": text("other")}), "ok not_found not_found not_found not_found"},
	{"Timers.CancelScheduled", of(object{"id": 1}), "ok not_found not_found not_found not_found"},
	{"Sponsored.GetTopic", of(nil), "invalid invalid invalid not_found not_found"},
	{"Sponsored.SetTopic", of(object{"language": "en"}), "invalid invalid invalid not_found not_found"},
	{"Channels.Change", of(object{"signatures": true}), "invalid invalid invalid not_found not_found"},
	{"Channels.View", about("edit", nil), "invalid invalid invalid not_found not_found"},
	{"Channels.Views", of(object{"seqs": []uint64{3}}), "invalid invalid invalid not_found not_found"},
	{"Groups.InviteAll", func(w *fixture, caller string) object {
		return object{"conversation_id": w.group, "via": w.group}
	}, "invalid invalid invalid not_found not_found"},
	{"People.Get", of(nil), "ok ok ok ok ok"},
	{"People.Preview", of(object{"as": "EVERYBODY"}), "ok ok ok ok ok"},
	{"Privacy.Explain", of(object{"as": "EVERYBODY"}), "ok ok ok ok ok"},
	{"Dialogs.SetPinned", of(object{"place": 1}), "ok ok ok not_found not_found"},
	{"Dialogs.SetMuted", of(object{"until": time.Now().Add(time.Hour).UnixMilli()}), "ok ok ok not_found not_found"},
	{"Dialogs.SetArchived", of(object{"archived": true}), "ok ok ok not_found not_found"},
	{"Dialogs.SetHidden", of(object{"hidden": false}), "ok ok ok not_found not_found"},
	{"Dialogs.SetDraft", of(object{"text": "well"}), "ok ok ok not_found not_found"},
	{"Dialogs.MarkUnread", of(object{"unread": true}), "ok ok ok not_found not_found"},
	{
		"Groups.CreateRole",
		func(w *fixture, caller string) object { return object{"conversation_id": w.group, "name": caller} },
		"ok ok denied not_found not_found",
	},
	{"Groups.ChangeRole", of(object{"role_id": 1, "name": "singer"}), "ok ok denied not_found not_found"},
	{"Groups.AssignRoles", toward("member", object{"give": []int{1}}), "ok ok denied not_found not_found"},
	{"Groups.DeleteRole", of(object{"role_id": 2}), "ok not_found denied not_found not_found"},
	{"Groups.SetTitle", toward("owner", object{"title": "chief"}), "ok denied denied not_found not_found"},
	{"Groups.SetAttributes", toward("member", nil), "ok ok ok not_found not_found"},
	{"Groups.GetMembers", of(nil), "ok ok ok not_found not_found"},
	{"Groups.Restrict", toward("former", object{"denies": []string{"PIN"}}), "ok ok denied not_found not_found"},
	{"Groups.AskToJoin", of(nil), "conflict conflict conflict not_found not_found"},
	{"Groups.WithdrawRequest", of(nil), "not_found not_found not_found not_found not_found"},
	{"Groups.Requests", of(nil), "ok ok denied not_found not_found"},
	{"Groups.Decide", toward("stranger", nil), "not_found not_found denied not_found not_found"},
	// A created link's token would vary.
	{"Groups.CreateLink", of(object{"max_uses": 100_000}), "too_large too_large too_large not_found not_found"},
	{"Groups.Links", of(nil), "ok ok ok not_found not_found"},
	{"Groups.RevokeLink", of(object{"link_id": 1}), "not_found not_found not_found not_found not_found"},
	{"Groups.AdminLog", of(object{"kinds": []string{"RESTRICTED"}}), "ok ok denied not_found not_found"},
	{"Groups.Change", of(object{"name": "renamed"}), "ok ok denied not_found not_found"},
	{"Groups.SetUsername", of(nil), "ok denied denied not_found not_found"},
	{"Groups.SetRole", toward("member", object{"role": "MEMBER"}), "ok denied denied not_found not_found"},
	{"Groups.Invite", func(w *fixture, caller string) object {
		return object{"conversation_id": w.group, "user_ids": []string{w.people["stranger"].id}}
	}, "ok ok ok not_found not_found"},
	{"Groups.Decline", of(nil), "not_found not_found not_found not_found ok"},
	{"Groups.Join", of(nil), "ok ok ok not_found not_found"},
	{"Groups.Remove", toward("owner", nil), "invalid denied denied not_found not_found"},
	{"Groups.Bans", of(nil), "ok ok denied not_found not_found"},
	{"Groups.Unban", toward("stranger", nil), "ok ok denied not_found not_found"},
	{"Groups.Leave", func(w *fixture, caller string) object {
		if caller == "owner" { // The owner stays to dissolve the group later.
			return object{"conversation_id": w.direct}
		}
		return object{"conversation_id": w.group}
	}, "invalid ok ok not_found not_found"},
	{"Groups.Dissolve", of(nil), "ok not_found not_found not_found not_found"},
	{"Directs.Decline", request, "ok not_found not_found denied not_found"},
	{"Directs.Open", func(w *fixture, caller string) object {
		whom := map[string]string{"owner": "former", "former": "owner"}[caller]
		return object{"user_id": w.people[cmp.Or(whom, caller)].id}
	}, "ok invalid invalid ok invalid"},
	{"Directs.Accept", request, "ok not_found not_found ok not_found"},
	{"Pages.Follow", toward("stranger", nil), "ok ok ok ok invalid"},
	{"Pages.Followers", toward("member", nil), "denied denied ok denied denied"},
	{"Pages.Followed", toward("member", nil), "denied denied ok denied denied"},
	{"Directs.Clear", request, "ok not_found not_found ok not_found"},
}

func request(w *fixture, _ string) object { return object{"conversation_id": w.direct} }

func inRoom(req func(*fixture, string) object) func(*fixture, string) object {
	return func(w *fixture, caller string) object {
		changed := req(w, caller)
		changed["conversation_id"] = w.room
		return changed
	}
}

func of(more object) func(*fixture, string) object {
	return func(w *fixture, _ string) object {
		req := object{"conversation_id": w.group}
		maps.Copy(req, more)
		return req
	}
}

func about(what string, more object) func(*fixture, string) object {
	return func(w *fixture, caller string) object {
		req := of(more)(w, caller)
		req["seq"] = w.seqs[what+" "+caller]
		return req
	}
}

func poll(more object) func(*fixture, string) object {
	return func(w *fixture, _ string) object {
		req := of(more)(w, "")
		req["seq"] = w.seqs["poll"]
		return req
	}
}

func toward(whom string, more object) func(*fixture, string) object {
	return func(w *fixture, caller string) object {
		req := of(more)(w, caller)
		req["user_id"] = w.people[whom].id
		return req
	}
}

// Access rules, replies and error messages are the same on every transport.
func TestTransports_ShareRulesAndReplies(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := defaultServer.node(t)
	var first []string
	for _, d := range transports() {
		w := newFixture(t, s)
		var outcomes []string
		for _, trial := range trials {
			var got []string
			for _, role := range roles {
				reply, err := d.call(t, w.people[role], trial.method, trial.req(w, role))
				o := outcome(t, w, reply, err)
				outcomes = append(outcomes, fmt.Sprintf("%s by the %s: %s", trial.method, role, o))
				code, _, _ := strings.Cut(o, " ")
				got = append(got, code)
			}
			if codes := strings.Join(got, " "); codes != trial.want {
				t.Errorf("%s: %s by %v = %s, want %s\n%s", d.name, trial.method, roles, codes, trial.want,
					strings.Join(outcomes[len(outcomes)-len(roles):], "\n"))
			}
		}
		compare(t, d.name, outcomes, &first)
	}
}

// compare checks a transport's outcomes against the first transport's.
func compare(t *testing.T, name string, outcomes []string, first *[]string) {
	t.Helper()
	if *first == nil {
		*first = outcomes
	}
	for i, o := range outcomes {
		if want := (*first)[i]; o != want {
			t.Errorf("%s:\n  %s\nthe first transport:\n  %s", name, o, want)
		}
	}
}

// An invalid request gets the same error message on every transport.
func TestTransports_RejectSameRequests(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := defaultServer.node(t)
	mistakes := []struct {
		method string
		req    object
		code   string
	}{
		{"Messages.Send", object{}, "invalid"},
		{"Messages.Send", object{"conversation_id": 1, "content": text("hi")}, "not_found"},
		{"Messages.Send", object{"conversation_id": uint64(1) << 60, "content": text("hi")}, "invalid"},
		{"Messages.Send", object{"conversation_id": 0, "content": text("hi"), "request_id": strings.Repeat("x", 65)}, "invalid"},
		{"Messages.History", object{"conversation_id": 1}, "not_found"},
		{"Directs.Open", object{}, "invalid"},
		{"Directs.Open", object{"user_id": "with space"}, "invalid"},
		{"Directs.Open", object{"user_id": strings.Repeat("x", 65)}, "invalid"},
		{"Groups.Create", object{"name": "no request id"}, "invalid"},
		{"Groups.Create", object{"request_id": "long", "name": strings.Repeat("n", 129)}, "too_large"},
		{"Groups.Get", object{"conversation_id": 12345}, "not_found"},
		{"Groups.MembersToInvite", object{}, "unsupported"},
		{"Devices.Connect", object{}, "unsupported"},
		{"Dialogs.Joined", object{}, "unsupported"},
	}
	var first []string
	for _, d := range transports() {
		w := &fixture{people: map[string]*person{"me": s.people(plain, "me")[0]}}
		var outcomes []string
		for _, m := range mistakes {
			reply, err := d.call(t, w.people["me"], m.method, m.req)
			o := outcome(t, w, reply, err)
			if code, _, _ := strings.Cut(o, " "); code != m.code {
				t.Errorf("%s: %s %v = %s, want %s", d.name, m.method, m.req, o, m.code)
			}
			outcomes = append(outcomes, m.method+" "+o)
		}
		compare(t, d.name, outcomes, &first)
	}
}

// Every transport rejects a request that cannot be decoded.
func TestTransports_RejectSameBytes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := defaultServer.node(t)
	me := s.people(plain, "me")[0]
	token := me.token(t, "phone")
	phones := map[string]*device{"json": me.device(t, "phone", speaksJSON), "proto": me.device(t, "phone", speaksProto)}
	for _, m := range []struct {
		coding       codec
		method, body string
		code         string
	}{
		{asJSON, "Messages.Send", `{"conversation_id":-1}`, "invalid"},
		{asJSON, "Messages.Send", `{"conversation_id":1.5}`, "invalid"},
		{asJSON, "Messages.Send", `{"conversation_id":"one"}`, "invalid"},
		{asJSON, "Messages.Send", `{"conversation":1}`, "invalid"},
		{asJSON, "Messages.Send", `{"content":{"text":{"text":"a"},"custom":{"type":"b"}}}`, "invalid"},
		{asJSON, "Messages.Send", `[1]`, "invalid"},
		{asJSON, "Messages.Send", `"text"`, "invalid"},
		{asJSON, "Groups.SetRole", `{"role":"KING"}`, "invalid"},
		{asJSON, "No.Such", `{}`, "unsupported"},
		{asProto, "Messages.Send", "\x08", "invalid"},
		{asProto, "Messages.Send", "\x1a\x05\x0a\x03\x0a\x01\xff", "invalid"},
		{asProto, "Messages.Send", "\x12\x02\xff\xfe", "invalid"},
		{asProto, "No.Such", "", "unsupported"},
	} {
		w := &fixture{people: map[string]*person{"me": me}}
		reply, err := s.postBytes(token, m.method, []byte(m.body), m.coding, nil)
		web := outcome(t, w, reply, err)
		reply, err = phones[m.coding.name].callBytes(timeoutContext(t), m.method, []byte(m.body))
		socket := outcome(t, w, reply, err)
		if web != socket || !strings.HasPrefix(web, m.code) {
			t.Errorf("%s %q: over HTTP %q, over a socket %q, want %s twice", m.method, m.body, web, socket, m.code)
		}
	}
	for _, phone := range phones {
		phone.ask("Devices.List", object{}) // The connection still works.
	}
}

// trials must contain every method that names a conversation.
func TestTransports_CoverEveryConversationMethod(t *testing.T) {
	t.Parallel()
	s := defaultServer.node(t)
	status, _, body := get(t, s.url("/v1/"))
	if status != http.StatusOK {
		t.Fatalf("GET /v1/: status %d", status)
	}
	listed := methodsOf(t, body)
	tried := map[string]bool{}
	for _, trial := range trials {
		tried[trial.method] = true
	}
	for name, fields := range listed {
		// These methods have their own access tests.
		httpOnly := slices.Contains([]string{
			"Mailbox.Send",
			"Inline.Query",
			"Sponsored.Get",
			"Sponsored.Record",
			"Calls.Servers",
			"Messages.Export",
			"Groups.Add",
			"InvitePreviews.Get",
			"Threads.Describe",
			"Threads.SetName",
			"Threads.Clear",
			"Imports.Replies",
		}, name)
		if slices.Contains(fields, "conversation_id") && !tried[name] && !httpOnly {
			t.Errorf("%s names a conversation, and nobody tries who may call it", name)
		}
	}
	for name := range tried {
		if listed[name] == nil {
			t.Errorf("the server does not list %s", name)
		}
	}
}

// methodsOf parses the server's list of methods and returns the fields of each request.
func methodsOf(t *testing.T, page []byte) map[string][]string {
	t.Helper()
	var list struct {
		Methods []struct {
			Name    string
			Request []struct{ Name string }
		}
	}
	must(t, json.Unmarshal(page, &list))
	methods := map[string][]string{}
	for _, m := range list.Methods {
		methods[m.Name] = []string{}
		for _, f := range m.Request {
			methods[m.Name] = append(methods[m.Name], f.Name)
		}
	}
	return methods
}

// After one message is sent over each transport, every transport must return the same history.
func TestTransports_ReadSameConversation(t *testing.T) {
	t.Parallel()
	s := defaultServer.node(t)
	pair := s.people(plain, "ann", "bob")
	ann, bob := pair[0], pair[1]
	id := ann.direct(t, bob)
	all := transports()
	for i, d := range all {
		_, err := d.call(t, ann, "Messages.Send", object{"conversation_id": id, "content": text(d.name)})
		must(t, err)
		if got := texts(bob.messages(t, id)[i:]); got != d.name {
			t.Errorf("written at %s it reads %q", d.name, got)
		}
	}
	var first object
	for _, d := range all {
		reply, err := d.call(t, bob, "Messages.History", object{"conversation_id": id})
		must(t, err)
		if first == nil {
			first = reply
		}
		if !reflect.DeepEqual(reply, first) {
			t.Errorf("%s reads %v, the first transport %v", d.name, reply, first)
		}
	}
}
