package demo

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
)

// A chat is the runtime state of a conversation. Chat is nil if a visitor created the conversation.
type chat struct {
	*Chat
	id    uint64
	fresh bool      // had no scripted messages at startup
	seqs  []uint64  // message seq of each line; 0 if unknown
	next  int       // index of the next line to send
	last  time.Time // when the last line was sent

	heard   uint64    // seq of the last message handled
	visitor string    // the visitor who wrote most recently
	visited time.Time // when that visitor wrote
	reply   *replyJob // the pending reply, or nil
}

// build creates any missing profiles, conversations and messages. It is idempotent, so it also resumes an
// interrupted setup.
func (t *Town) build(ctx context.Context) error {
	if err := forEachParallel(t.Script.People, func(p *Person) error { return t.createAccount(ctx, p) }); err != nil {
		return err
	}
	if err := t.checkEncryption(ctx); err != nil {
		return err
	}
	for _, c := range t.Script.Chats {
		t.chats = append(t.chats, &chat{Chat: c, seqs: make([]uint64, len(c.Lines))})
	}
	t.mainGroup = t.chats[slices.Index(t.Script.Chats, t.Script.mainGroup())]
	if err := t.createChat(ctx, t.mainGroup); err != nil {
		return err
	}
	err := forEachParallel(t.chats, func(c *chat) error {
		if err := t.createChat(ctx, c); err != nil || c.id == 0 {
			return err
		}
		return t.sendBacklog(ctx, c, c.Later-1)
	})
	if err != nil {
		return err
	}
	for _, c := range t.Script.Tribes {
		t.tribes = append(t.tribes, &chat{Chat: c, seqs: make([]uint64, len(c.Lines))})
	}
	if err := forEachParallel(t.tribes, func(c *chat) error { return t.createTribe(ctx, c) }); err != nil {
		return err
	}
	// Chat lists are sorted newest first, so send each chat's final message in reverse script order.
	for _, c := range slices.Backward(t.chats) {
		if c.next >= c.Later || c.id == 0 {
			continue
		}
		if err := t.sendBacklog(ctx, c, c.Later); err != nil {
			return err
		}
		if err := t.setUpDialogs(ctx, c); err != nil {
			return err
		}
	}
	if t.Script.builtIn && t.CallAdmin != nil && t.mainGroup.fresh {
		t.report(ctx, t.createCampaign(ctx))
	}
	if t.Script.builtIn {
		t.report(ctx, t.setUpBots(ctx)) // The rest of the demo works without bots.
	}
	if t.Script.builtIn && t.MakeStaff != nil && t.mainGroup.fresh {
		t.report(ctx, t.openCases(ctx)) // The rest of the demo works without cases.
	}
	for _, p := range t.people {
		if p.Visitor {
			p.leave()
		}
	}
	return nil
}

// maxRequestID is the server's length limit for request IDs.
const maxRequestID = 64

func (t *Town) createAccount(ctx context.Context, p *Person) error {
	if err := t.meetRequirements(ctx, t.people[p.ID]); err != nil {
		return err
	}
	if err := t.createProfile(ctx, p); err != nil {
		return err
	}
	return t.giveConsent(ctx, p)
}

// createProfile creates a person's profile, unless they have one.
func (t *Town) createProfile(ctx context.Context, p *Person) error {
	known := &pb.GetPeopleResponse{}
	if err := t.call(ctx, p.ID, "People.Get", &pb.GetPeopleRequest{UserIds: []string{p.ID}}, known); err != nil {
		return err
	}
	if len(known.People) == 1 && known.People[0].FirstName != "" {
		return nil
	}
	profile := &pb.ChangeProfileRequest{FirstName: &p.FirstName, LastName: &p.LastName, Bio: &p.About, Avatar: &p.Image}
	if err := t.call(ctx, p.ID, "Profiles.Change", profile, &pb.ChangeProfileResponse{}); err != nil {
		return err
	}
	return t.call(ctx, p.ID, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: p.Username}, &pb.ClaimNameResponse{})
}

// createChat creates a conversation and adds its members, or finds the existing conversation and its
// position in the script. c.id stays 0 if the creator has left, or if the chat would be encrypted.
func (t *Town) createChat(ctx context.Context, c *chat) error {
	if c.id != 0 {
		return nil // build has already created the main group.
	}
	if c.Kind == "direct" && t.encryptsDirects {
		return nil // The script has lines for visitors, whose keys the town does not have.
	}
	var err error
	request := fmt.Sprintf("town %x", sha256.Sum256([]byte(c.Name)))[:maxRequestID]
	founder := c.With[0]
	switch c.Kind {
	case "direct":
		made := &pb.OpenDirectResponse{}
		err = t.call(ctx, founder, "Directs.Open", &pb.OpenDirectRequest{UserId: c.With[1]}, made)
		c.id = made.ConversationId
		if err == nil && made.Opened {
			err = t.call(ctx, c.With[1], "Directs.Accept", &pb.AcceptDirectRequest{ConversationId: c.id}, &pb.AcceptDirectResponse{})
		}
	case "channel":
		made := &pb.CreateChannelResponse{}
		req := &pb.CreateChannelRequest{RequestId: request, Name: c.Name, Description: c.About, Public: true}
		req.Comments = slices.ContainsFunc(c.Lines, func(l Line) bool { return len(l.Comments) > 0 })
		err = t.call(ctx, founder, "Channels.Create", req, made)
		c.id = made.ConversationId
	default:
		made := &pb.CreateGroupResponse{}
		req := &pb.CreateGroupRequest{RequestId: request, Name: c.Name, Announcement: c.About, HistoryHidden: c.Place}
		if c == t.mainGroup || c.Place {
			req.JoinRule = pb.JoinRule_OPEN
		}
		err = t.call(ctx, founder, "Groups.Create", req, made)
		c.id = made.ConversationId
	}
	var refused *client.Error
	if errors.As(err, &refused) && refused.Name() == entity.Conflict.String() {
		c.id, err = t.find(ctx, founder, c.Name) // Created over a day ago, so the stored reply has expired.
	}
	if err != nil || c.id == 0 {
		return err
	}
	if err := t.findProgress(ctx, c); err != nil || !c.fresh || c.Kind == "direct" {
		return err
	}
	t.report(ctx, t.cover(ctx, c)) // Uploads may be disabled.
	if c.Username != "" {
		req := &pb.SetGroupUsernameRequest{ConversationId: c.id, Username: c.Username}
		if err := t.call(ctx, founder, "Groups.SetUsername", req, &pb.SetGroupUsernameResponse{}); err != nil {
			return err
		}
	}
	return t.addMembers(ctx, c)
}

// find returns a user's conversation with this name, or 0.
func (t *Town) find(ctx context.Context, user, name string) (uint64, error) {
	for _, archived := range []bool{false, true} {
		page := &pb.ListDialogsResponse{}
		if err := t.call(ctx, user, "Dialogs.List", &pb.ListDialogsRequest{Archived: archived}, page); err != nil {
			return 0, err
		}
		for _, d := range page.Dialogs {
			if d.Peer == "" && d.Info.GetName() == name {
				return d.ConversationId, nil
			}
		}
	}
	return 0, nil
}

// addMembers adds c's members. Invitations are allowed because all users share the main group.
func (t *Town) addMembers(ctx context.Context, c *chat) error {
	if c != t.mainGroup && c.Kind == "group" {
		req := &pb.InviteRequest{ConversationId: c.id, UserIds: c.With[1:], Via: t.mainGroup.id}
		return t.call(ctx, c.With[0], "Groups.Invite", req, &pb.InviteResponse{})
	}
	for _, user := range c.With[1:] {
		if err := t.call(ctx, user, "Groups.Join", &pb.JoinRequest{ConversationId: c.id}, &pb.JoinResponse{}); err != nil {
			return err
		}
	}
	return nil
}

// findProgress reads the latest messages of a conversation, to find the last line of the script
// that was sent.
func (t *Town) findProgress(ctx context.Context, c *chat) error {
	req := &pb.HistoryRequest{ConversationId: c.id}
	for {
		page := &pb.HistoryResponse{}
		if err := t.call(ctx, c.With[0], "Messages.History", req, page); err != nil {
			return err
		}
		for _, e := range slices.Backward(page.Events) {
			if i := c.lineOf(e); i >= 0 {
				c.seqs[i] = e.Seq
				if c.next == 0 {
					c.next = i + 1
					c.last = time.UnixMilli(e.At)
				}
			}
		}
		if c.next > 0 || !page.MoreBefore || len(page.Events) == 0 {
			c.fresh = c.next == 0
			return nil
		}
		req.Where = &pb.HistoryRequest_Before{Before: page.Events[0].Seq}
	}
}

// sendBacklog sends the remaining lines up to, but excluding, index before, and runs their follow-up
// actions without delay.
func (t *Town) sendBacklog(ctx context.Context, c *chat, before int) error {
	for c.next < before {
		actions, err := t.sendLine(ctx, c)
		if err != nil {
			return err
		}
		if err := t.runActions(ctx, actions...); err != nil {
			return err
		}
		if err := t.sendComments(ctx, c, c.next-1); err != nil {
			return err
		}
	}
	return nil
}

// sendComments sends the comments of a line to its thread.
func (t *Town) sendComments(ctx context.Context, c *chat, line int) error {
	for _, l := range c.Lines[line].Comments {
		thread, err := t.openThread(ctx, l.By, c, c.seqs[line])
		if err != nil {
			return err
		}
		req := &pb.SendRequest{ConversationId: thread, RequestId: rand.Text(), Content: pb.TextContent(l.Text), LastSeenSeq: math.MaxUint64}
		if err := t.call(ctx, l.By, "Messages.Send", req, &pb.SendResponse{}); err != nil {
			return err
		}
	}
	return nil
}

func (t *Town) openThread(ctx context.Context, user string, c *chat, seq uint64) (id uint64, err error) {
	if c.Kind == "tribe" {
		opened := &pb.OpenThreadResponse{}
		err = t.call(ctx, user, "Comments.Open", &pb.OpenThreadRequest{ConversationId: c.id, Seq: seq}, opened)
		return opened.ConversationId, err
	}
	opened := &pb.GetThreadResponse{}
	err = t.call(ctx, user, "Threads.Open", &pb.GetThreadRequest{ConversationId: c.id, Seq: seq}, opened)
	return opened.GetThread().GetThreadId(), err
}

// forAYear is the duration of a scripted mute.
const forAYear = 365 * 24 * time.Hour

// setUpDialogs applies the script's read markers, pins, mutes, archiving, drafts and scheduled messages.
func (t *Town) setUpDialogs(ctx context.Context, c *chat) error {
	var actions []action
	for _, user := range c.With {
		read := c.seqs[c.Later-1]
		if t.people[user].Visitor {
			read = c.seqs[c.Unread-1]
		}
		actions = append(actions, action{user, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: c.id, Seq: read}, &pb.MarkReadResponse{}})
	}
	for _, user := range c.Pinned { // The last one to be pinned comes first.
		actions = append(actions, action{user, "Dialogs.SetPinned", &pb.SetPinnedRequest{ConversationId: c.id, Place: 1}, &pb.SetPinnedResponse{}})
	}
	until := t.Now().Add(forAYear).UnixMilli()
	for _, user := range c.Muted {
		actions = append(actions, action{user, "Dialogs.SetMuted", &pb.SetMutedRequest{ConversationId: c.id, Until: until}, &pb.SetMutedResponse{}})
	}
	for _, user := range c.Archived {
		actions = append(actions, action{user, "Dialogs.SetArchived", &pb.SetArchivedRequest{ConversationId: c.id, Archived: true}, &pb.SetArchivedResponse{}})
	}
	for user, text := range c.Drafts {
		actions = append(actions, action{user, "Dialogs.SetDraft", &pb.SetDraftRequest{ConversationId: c.id, Text: text}, &pb.SetDraftResponse{}})
	}
	for _, s := range c.Scheduled {
		req := &pb.ScheduleRequest{ConversationId: c.id, RequestId: rand.Text(), Content: pb.TextContent(s.Text), At: t.Now().Add(s.After).UnixMilli()}
		actions = append(actions, action{s.By, "Timers.Schedule", req, &pb.ScheduleResponse{}})
	}
	return forEachParallel(actions, func(d action) error { return t.call(ctx, d.by, d.method, d.req, d.resp) })
}

// forEachParallel calls do for all items concurrently and waits for all calls. It returns the first item's error,
// because the others usually have the same cause.
func forEachParallel[T any](items []T, do func(T) error) error {
	errs := make([]error, len(items))
	var all sync.WaitGroup
	for i, item := range items {
		all.Go(func() { errs[i] = do(item) })
	}
	all.Wait()
	return cmp.Or(errs...)
}
