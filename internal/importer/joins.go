package importer

import (
	"cmp"
	"context"
	"slices"

	"kith.example/actors/pb"
	"kith.example/internal/chatexport"
)

// addJoiners adds members at the current position. The group hides its history, so they read from here on.
func (im *importer) addJoiners(ctx context.Context, users []string) error {
	if err := im.flushThreads(ctx); err != nil {
		return err
	}
	c := im.chat
	if c.hasUnknownMembers {
		return nil
	}
	c.joinedAhead = slices.DeleteFunc(c.joinedAhead, func(user string) bool { return slices.Contains(users, user) })
	return im.createGroup(ctx, c.group, users)
}

// findAbsent records the members from an earlier run who missed messages of this export.
func (im *importer) findAbsent(ctx context.Context, r chatexport.Record) (err error) {
	c := im.chat
	if c.joinedAhead, err = im.membersAmong(ctx, r.Readers.Late); err != nil {
		return err
	}
	c.departed, err = im.membersAmong(ctx, slices.DeleteFunc(slices.Clone(r.Readers.Former), func(user string) bool {
		return slices.Contains(c.members, user) || slices.Contains(r.Readers.Late, user) // A user can have two names.
	}))
	return err
}

// findUnknownMembers sets hasUnknownMembers if the export restricts who reads the group, and does not account for each
// member of an earlier run. They may have left without a trace, for example under another name. It adds no member, but
// creates the group if there is none.
func (im *importer) findUnknownMembers(ctx context.Context, readers chatexport.Readers) error {
	c := im.chat
	listsMembers := im.export.Format() == chatexport.JSONLines && len(c.members) > 0
	if !readers.IsPrivate && !listsMembers {
		return nil
	}
	if err := im.createGroup(ctx, c.group, nil); err != nil {
		return err
	}
	if c.Created || im.checked[c.ConversationID] { // A JSON Lines file can repeat a group, with more members.
		im.checked[c.ConversationID] = true
		return nil
	}
	known, err := im.membersAmong(ctx, c.knownUsers(readers))
	if err != nil {
		return err
	}
	group, err := im.countImported(ctx)
	c.hasUnknownMembers = len(known) < int(group.GetMembers())
	im.checked[c.ConversationID] = !c.hasUnknownMembers
	return err
}

// knownUsers returns each user whom the export shows in the group at some time, and the others, without duplicates.
func (c *chat) knownUsers(readers chatexport.Readers, others ...string) []string {
	users := slices.Concat(c.members, readers.Late, readers.Former, others, []string{c.group.OwnerId})
	slices.Sort(users)
	return slices.Compact(users)
}

// countImported returns the numbers of the current conversation's members and imported messages.
func (im *importer) countImported(ctx context.Context) (*pb.FindImportedResponse, error) {
	var resp pb.FindImportedResponse
	err := im.server.call(ctx, "Imports.Find", &pb.FindImportedRequest{ConversationId: im.chat.ConversationID}, &resp)
	return &resp, err
}

// membersAmong returns those of the users who are members of the current conversation.
func (im *importer) membersAmong(ctx context.Context, users []string) (members []string, err error) {
	for users := range slices.Chunk(users, maxMembersPerCall) {
		var resp pb.FindImportedResponse
		if err := im.server.call(ctx, "Imports.Find", &pb.FindImportedRequest{ConversationId: im.chat.ConversationID, UserIds: users}, &resp); err != nil {
			return nil, err
		}
		members = append(members, resp.MemberIds...)
	}
	return members, nil
}

// hasAbsentMember reports whether a member would read a new message, although they may have missed it in the source.
func (c *chat) hasAbsentMember() bool {
	return c.hasUnknownMembers || len(c.joinedAhead) > 0 || len(c.departed) > 0
}

// skipUnreadable handles a batch for a conversation or a thread while the chat has an absent member.
func (im *importer) skipUnreadable(ctx context.Context, conversation uint64, batch []*pb.ImportMessage) error {
	missing, err := im.withoutImported(ctx, conversation, batch)
	switch c := im.chat; {
	case err != nil || len(missing) == 0:
	case c.hasUnknownMembers:
		return errUnknownMembers
	case len(c.departed) > 0:
		im.skipMessages(missing, "member_left", c.departed[0]+" left the chat, but would read the message here. Remove them from the group, and import again.")
	default:
		im.skipMessages(missing, "precedes_join", "The message is from before "+c.joinedAhead[0]+" joined, who is already a member and would read it.")
	}
	return err
}

// skipUnreadableReplies is like skipUnreadable. root is 0 if the thread's first message was not imported.
func (im *importer) skipUnreadableReplies(ctx context.Context, root uint64, replies []*pb.ImportMessage) error {
	thread := &target{root: root}
	if root != 0 {
		if _, err := im.send(ctx, thread, nil); err != nil && asRejection(err) == nil { // It finds the thread's ID.
			return err
		}
	}
	return im.skipUnreadable(ctx, cmp.Or(thread.id, im.chat.ConversationID), replies)
}
