package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/wire"
	"kith.example/internal/chatexport"
)

const (
	// maxBatchMessages is the API's limit for the messages or source IDs in a request.
	maxBatchMessages = 200
	// maxBatchBytes limits the estimated size of a request. It leaves room for the other fields.
	maxBatchBytes = wire.MaxMessageBytes - 1<<10
	// refBytes is an upper bound for the length of a file's ref on the server.
	refBytes = 64
	// maxPendingReplyBytes limits the replies that wait to be sent. Exports interleave threads, and collecting the
	// replies lets a thread take one request. A reply uses up to 20 times its encoded size in memory.
	maxPendingReplyBytes = 1 << 20
)

// A chat is the conversation that is being imported.
type chat struct {
	*Chat

	group       *pb.ImportGroupRequest // nil for a direct conversation
	members     []string               // the users who read the whole group
	joinedAhead []string               // the members whose join is later in the export
	departed    []string               // the members who have left, according to the export

	hasUnknownMembers bool // whether the group has members for whom the export does not vouch
	needsKnownStart   bool // whether the next message must have been imported, unless none has

	pending      []*pb.ImportMessage // fewer than a batch
	pendingBytes int

	roots      []string                       // the keys of replies, in the order of the export
	replies    map[string][]*pb.ImportMessage // pending replies, by the source ID of their root
	replyBytes int
}

// A target receives batches of messages. It is the current conversation, or one of its threads.
type target struct {
	root uint64 // the seq of a thread's root, or 0
	id   uint64 // 0 for a thread whose ID is not known yet
}

func (im *importer) addMessage(ctx context.Context, m *pb.ImportMessage, root string) error {
	c := im.chat
	if c.needsKnownStart {
		if err := im.requireKnownStart(ctx, m); err != nil {
			return err
		}
	}
	if root != "" && c.Type != Direct {
		if c.replies == nil {
			c.replies = map[string][]*pb.ImportMessage{}
		}
		if c.replies[root] == nil {
			c.roots = append(c.roots, root)
		}
		c.replies[root] = append(c.replies[root], m)
		c.replyBytes += encodedSize(m) + len(root)
		if c.replyBytes >= maxPendingReplyBytes {
			return im.flushThreads(ctx)
		}
		return nil
	}
	m.ReplyToId = cmp.Or(m.ReplyToId, root) // A direct conversation has no threads.
	size := encodedSize(m)
	if len(c.pending) >= maxBatchMessages || c.pendingBytes+size > maxBatchBytes {
		if err := im.flushMessages(ctx); err != nil {
			return err
		}
	}
	c.pending = append(c.pending, m)
	c.pendingBytes += size
	return nil
}

// encodedSize returns an upper bound for a message's size in a request, after its files have been uploaded.
func encodedSize(m *pb.ImportMessage) int {
	const framing = 4
	return framing + proto.Size(m) + refBytes*len(localFiles(m))
}

func (im *importer) flushMessages(ctx context.Context) error {
	batch := im.chat.pending
	im.chat.pending = nil
	im.chat.pendingBytes = 0
	if im.chat.hasAbsentMember() {
		return im.skipUnreadable(ctx, im.chat.ConversationID, batch)
	}
	return im.importBatch(ctx, &target{id: im.chat.ConversationID}, batch)
}

// flushThreads sends the pending messages, which can include roots, and then the pending replies.
func (im *importer) flushThreads(ctx context.Context) error {
	if err := im.flushMessages(ctx); err != nil {
		return err
	}
	c := im.chat
	seqs, err := im.find(ctx, c.ConversationID, c.roots)
	if err != nil {
		return err
	}
	for i, root := range c.roots {
		if err := im.importThread(ctx, seqs[i], c.replies[root]); err != nil {
			return err
		}
	}
	c.roots = nil
	c.replies = nil
	c.replyBytes = 0
	return nil
}

// find returns the seq of each source ID, or 0 if it has not been imported.
func (im *importer) find(ctx context.Context, conversation uint64, sourceIDs []string) (seqs []uint64, err error) {
	for len(sourceIDs) > 0 {
		n := batchLength(sourceIDs, func(id string) int { return len(id) + 4 })
		var resp pb.FindImportedResponse
		if err := im.server.call(ctx, "Imports.Find", &pb.FindImportedRequest{ConversationId: conversation, SourceIds: sourceIDs[:n]}, &resp); err != nil {
			return nil, err
		}
		if len(resp.Seqs) != n {
			return nil, fmt.Errorf("the server returned %d seqs for %d source IDs", len(resp.Seqs), n)
		}
		seqs = append(seqs, resp.Seqs...)
		sourceIDs = sourceIDs[n:]
	}
	return seqs, nil
}

// withoutImported counts the messages that are in a conversation or a thread as duplicates, and returns the others.
func (im *importer) withoutImported(ctx context.Context, conversation uint64, messages []*pb.ImportMessage) (missing []*pb.ImportMessage, err error) {
	var sourceIDs []string
	for _, m := range messages {
		sourceIDs = append(sourceIDs, m.SourceId)
	}
	seqs, err := im.find(ctx, conversation, sourceIDs)
	for i, seq := range seqs {
		if seq == 0 {
			missing = append(missing, messages[i])
		} else {
			im.countResult(messages[i], &pb.ImportResult{Status: pb.ImportResult_DUPLICATE})
		}
	}
	return missing, err
}

// batchLength returns how many of the items fit in one request. It is at least 1.
func batchLength[T any](items []T, size func(T) int) int {
	bytes := 0
	for i, item := range items {
		bytes += size(item)
		if i >= maxBatchMessages || i > 0 && bytes > maxBatchBytes {
			return i
		}
	}
	return len(items)
}

func (im *importer) importThread(ctx context.Context, root uint64, replies []*pb.ImportMessage) (err error) {
	// A topic's messages can be in the main chat already. Only Telegram's IDs are unique across a chat's threads.
	if !im.chat.Created && im.export.Format() == chatexport.Telegram {
		if replies, err = im.withoutImported(ctx, im.chat.ConversationID, replies); err != nil {
			return err
		}
	}
	if im.chat.hasAbsentMember() {
		return im.skipUnreadableReplies(ctx, root, replies)
	}
	if root == 0 {
		im.skipMessages(replies, "thread_root_missing", "The first message of the thread was not imported.")
		return nil
	}
	thread := &target{root: root}
	for len(replies) > 0 {
		n := batchLength(replies, encodedSize)
		before := im.chat.handled()
		err := im.importBatch(ctx, thread, replies[:n])
		// The root was deleted, or a member has replied. Neither affects the rest of the conversation.
		if e := asRejection(err); e != nil && (e.Reason == "thread_not_found" || e.Reason == "import_requires_new_chat") {
			im.skipMessages(replies[im.chat.handled()-before:], e.Reason, e.Message)
			return nil
		}
		if err != nil {
			return err
		}
		replies = replies[n:]
	}
	return nil
}

// importBatch uploads the files of a batch, and sends its messages. If an upload fails, it still sends the messages
// before it. Otherwise, a batch with more files than a daily upload budget allows could never be imported.
func (im *importer) importBatch(ctx context.Context, to *target, batch []*pb.ImportMessage) error {
	ready, uploadErr := im.uploadFiles(ctx, to, batch)
	return cmp.Or(im.sendAll(ctx, to, batch[:ready]), uploadErr)
}

// oversized lists the errors for which a smaller batch can succeed.
var oversized = []string{"body_too_large", "request_too_complex", "request_too_expensive"}

func (im *importer) sendAll(ctx context.Context, to *target, messages []*pb.ImportMessage) error {
	for limit := len(messages); len(messages) > 0; {
		batch := messages[:min(len(messages), limit)]
		if len(batch) == 1 && encodedSize(batch[0]) > maxBatchBytes { // The server would close the connection.
			im.skipMessages(batch, "message_too_large", "The message does not fit in a request.")
			messages = messages[1:]
			continue
		}
		results, err := im.send(ctx, to, batch)
		switch e := asRejection(err); {
		case e != nil && len(batch) > 1 && (slices.Contains(oversized, e.Reason) || e.Reason == "import_requires_new_chat"):
			limit = len(batch) / 2 // In a closed chat, this counts the duplicates before the first new message.
		case e != nil && slices.Contains(oversized, e.Reason):
			im.skipMessages(batch, e.Reason, e.Message)
			messages = messages[1:]
		case err != nil:
			return err
		case len(results) == 0 || len(results) > len(batch):
			return fmt.Errorf("the server returned %d results for %d messages", len(results), len(batch))
		}
		for i, result := range results {
			im.countResult(batch[i], result)
		}
		messages = messages[len(results):]
		im.showProgress()
	}
	return nil
}

// send makes one request. The results can cover only a prefix of the batch.
func (im *importer) send(ctx context.Context, to *target, batch []*pb.ImportMessage) ([]*pb.ImportResult, error) {
	if to.root == 0 {
		var resp pb.ImportMessagesResponse
		err := im.server.call(ctx, "Imports.Messages", &pb.ImportMessagesRequest{ConversationId: to.id, Messages: batch, More: true}, &resp)
		return resp.Results, err
	}
	var resp pb.ImportRepliesResponse
	err := im.server.call(ctx, "Imports.Replies", &pb.ImportRepliesRequest{ConversationId: im.chat.ConversationID, Seq: to.root, Messages: batch}, &resp)
	to.id = cmp.Or(resp.ThreadId, to.id)
	return resp.Results, err
}

var warningDetails = map[pb.ImportResult_Warning]string{
	pb.ImportResult_TIME_ADJUSTED:      "The time is in the future or out of order, so it was adjusted.",
	pb.ImportResult_REPLY_NOT_FOUND:    "The replied-to message is missing, so the message is not a reply.",
	pb.ImportResult_SENT_AS_DOCUMENT:   "The file is not a supported image, video or audio, so it became a document.",
	pb.ImportResult_FORMATTING_DROPPED: "The formatting is invalid, so the text is plain.",
	pb.ImportResult_REACTIONS_DROPPED:  "Some reactions are not emoji, or exceed the limits.",
}

func (im *importer) countResult(m *pb.ImportMessage, result *pb.ImportResult) {
	location := im.locations[m]
	switch result.Status {
	case pb.ImportResult_IMPORTED:
		im.Imported++
		im.chat.Imported++
	case pb.ImportResult_DUPLICATE:
		im.Duplicates++
		im.chat.Duplicates++
	default:
		im.skipMessages([]*pb.ImportMessage{m}, result.Error.GetReason(), result.Error.GetDetail())
	}
	for _, warning := range result.Warnings {
		if warning != pb.ImportResult_FILE_MISSING { // uploadFiles has reported the cause.
			im.report(Warning, location, strings.ToLower(warning.String()), warningDetails[warning])
		}
	}
	delete(im.locations, m)
}

func (im *importer) skipMessages(messages []*pb.ImportMessage, reason, detail string) {
	for _, m := range messages {
		im.chat.Skipped++
		im.report(Skipped, im.locations[m], reason, detail)
		delete(im.locations, m)
	}
}
