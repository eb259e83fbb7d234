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
func (c *chat) hasAbsentMember() bool { return len(c.joinedAhead) > 0 || len(c.departed) > 0 }

// skipUnreadable handles a batch for a conversation or a thread while the chat has an absent member.
func (im *importer) skipUnreadable(ctx context.Context, conversation uint64, batch []*pb.ImportMessage) error {
	missing, err := im.withoutImported(ctx, conversation, batch)
	if c := im.chat; len(c.departed) > 0 {
		im.skipMessages(missing, "member_left", c.departed[0]+" left the chat, but would read the message here. Remove them from the group, and import again.")
	} else {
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
