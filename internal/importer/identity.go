package importer

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"kith.example/actors/pb"
	"kith.example/internal/chatexport"
)

const (
	// maxSampledMessages limits the messages by which a chat is recognized.
	maxSampledMessages = 10_000
	// minGroupAuthors is how many authors of equal messages identify a chat, whoever its members are. Two are too few,
	// because the recipients of a broadcast can answer it with the same words in the same minute.
	minGroupAuthors = 3
)

// A sampled message is one of the first of an export.
type sampled struct {
	sourceID string
	author   *pb.ImportAuthor
}

// sampleOf returns the first messages of an export that has one chat.
func sampleOf(export *chatexport.Export) (sample []sampled) {
	for r, err := range export.Records() {
		if err != nil || len(sample) == maxSampledMessages { // The import meets the same error.
			break
		}
		if m := r.Message; m != nil {
			sample = append(sample, sampled{sourceID: m.SourceId, author: m.Author})
		}
	}
	return sample
}

// holdsOtherChat reports whether the group with the current chat's source ID was imported from another chat. The ID of a
// WhatsApp chat, or of a one-sided Telegram chat, comes from its start, which is the same for all who got a broadcast.
// It adds no member, but creates the group if there is none.
func (im *importer) holdsOtherChat(ctx context.Context, readers chatexport.Readers) (bool, error) {
	c := im.chat
	if im.sample == nil && !strings.HasPrefix(c.group.SourceId, chatexport.TelegramPeerPrefix) {
		return false, nil
	}
	if err := im.createGroup(ctx, c.group, nil); err != nil || c.Created {
		return false, err
	}
	members, err := im.membersAmong(ctx, c.knownUsers(readers, cmp.Or(im.opts.Owner, c.group.OwnerId)))
	if err != nil || im.sample == nil { // Each Telegram account numbers its messages, so they cannot be compared.
		return err == nil && len(members) == 0, err
	}
	group, err := im.countImported(ctx)
	if err != nil {
		return false, err
	}
	var sourceIDs []string
	for _, m := range im.sample {
		sourceIDs = append(sourceIDs, m.sourceID)
	}
	seqs, err := im.find(ctx, c.ConversationID, sourceIDs)
	if err != nil {
		return false, err
	}
	common := 0
	authors := map[string]bool{}
	hasSamePeople := len(members) > 0
	for i, m := range im.sample {
		if seqs[i] == 0 {
			continue
		}
		common++
		authors[m.author.GetSourceId()] = true
		if user := m.author.GetUserId(); slices.Contains(c.members, user) && !slices.Contains(members, user) {
			hasSamePeople = false
		}
	}
	hasAllOfExport := common == len(im.sample)
	hasAllOfGroup := uint64(common) == group.ImportedMessages
	// A member whom this export does not know could be the other side of another chat, and would read the new messages.
	knowsAllMembers := len(members) == int(group.Members)
	continuesGroup := knowsAllMembers && (len(authors) > 1 || hasAllOfGroup)
	isSame := len(authors) >= minGroupAuthors || hasSamePeople && (hasAllOfExport || continuesGroup)
	return !isSame, nil
}

// isNumberedByAccount reports whether the IDs of the current chat's messages depend on who exported it. In Telegram, only
// supergroups and channels have numbers of their own.
func (im *importer) isNumberedByAccount() bool {
	group := im.chat.group
	return im.export.Format() == chatexport.Telegram && (group == nil ||
		strings.HasPrefix(group.SourceId, chatexport.TelegramPeerPrefix) || strings.HasPrefix(group.SourceId, chatexport.TelegramBasicGroupPrefix))
}

// requireKnownStart fails if the conversation has imported messages, but not the export's first one. With another
// account's numbers, the import would repeat messages, and mistake new ones for duplicates.
func (im *importer) requireKnownStart(ctx context.Context, first *pb.ImportMessage) error {
	im.chat.needsKnownStart = false
	var resp pb.FindImportedResponse
	req := &pb.FindImportedRequest{ConversationId: im.chat.ConversationID, SourceIds: []string{first.SourceId}}
	err := im.server.call(ctx, "Imports.Find", req, &resp)
	if err != nil || resp.ImportedMessages == 0 || !slices.Contains(resp.Seqs, 0) {
		return err
	}
	return cmp.Or(im.setLock(ctx, false), error(errOtherNumbering))
}
