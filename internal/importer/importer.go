// Package importer sends an export to a server's Imports API, with a server key.
//
// It keeps no state between runs. The API is idempotent by source ID, so running an import again resumes it. A
// message can be added only at the end of a history, so the importer never skips one for a temporary reason: it
// retries, and then stops.
package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client/transport"
	"kith.example/internal/chatexport"
)

const (
	// maxQueuedChunks limits how far parsing runs ahead of sending. A chunk is about as large as a batch.
	maxQueuedChunks = 8
	// maxMembersPerCall is the default and the highest value of the policy key max_invites.
	maxMembersPerCall = 100
	// maxCopies limits how often a group can be recreated, and how many chats can have one source ID. A broadcast list
	// of WhatsApp has up to 256 recipients.
	maxCopies = 300
)

// Options configure Run and Inspect.
type Options struct {
	URL string // the server's address, such as "http://127.0.0.1:8000"
	Key string // a server key with the scopes write and users

	// Owner owns the groups of a Telegram or WhatsApp export, and any other group for which the export names no owner.
	// For a private chat, they must be a mapped member who was always there.
	Owner string
	// Users is the export's chatexport.Options.Users. An entry that matches no author causes a warning.
	Users map[string]string
	// Recreate imports a deleted group into a new one. Otherwise, that group fails.
	Recreate bool

	// OnIssue, if set, receives every issue. An error stops the import.
	OnIssue func(Issue) error
	// OnProgress, if set, is called after each batch. It must not keep the summary.
	OnProgress func(*Summary)
}

// An importer is a running import. Only one goroutine uses it, except for uploads.
type importer struct {
	*tally
	server *server
	export *chatexport.Export
	sample []sampled // nil unless the export's source ID can be that of another chat

	chat      *chat                        // nil before the first conversation
	checked   map[uint64]bool              // the groups whose members this run has checked
	uploaders map[string]bool              // the accounts that are known to exist
	locations map[*pb.ImportMessage]string // of the current conversation's messages that have no result yet
}

// Run imports an export. If the server rejects a conversation, Run records that in the summary and continues with
// the next one. An error means that the import stopped early, for example at a full quota. It wraps a
// *transport.Error if the server rejected a request. The summary is never nil.
func Run(ctx context.Context, export *chatexport.Export, opts Options) (*Summary, error) {
	im := &importer{
		tally:     newTally(opts),
		server:    newServer(opts.URL, opts.Key),
		export:    export,
		checked:   map[uint64]bool{},
		uploaders: map[string]bool{},
	}
	defer im.server.client.CloseIdleConnections()
	if export.Format() == chatexport.WhatsApp {
		im.sample = sampleOf(export)
	}
	chunks := make(chan []chatexport.Record, maxQueuedChunks)
	reading, stop := context.WithCancel(ctx)
	var reader errgroup.Group
	reader.Go(func() error { return readChunks(reading, export, chunks) })
	err := im.addAll(ctx, chunks)
	stop()
	// After a read error, the last conversation is incomplete, so it must stay locked.
	if err = cmp.Or(err, reader.Wait()); err == nil {
		err = im.finishChat(ctx)
	}
	if err == nil {
		im.reportUnusedMappings()
	}
	return &im.Summary, cmp.Or(err, im.issueErr)
}

// readChunks sends all records to chunks, and closes it. It exits early if ctx is canceled.
func readChunks(ctx context.Context, export *chatexport.Export, chunks chan<- []chatexport.Record) error {
	defer close(chunks)
	var chunk []chatexport.Record
	bytes := 0
	send := func() error {
		select {
		case chunks <- chunk:
			chunk = nil
			bytes = 0
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	for record, err := range export.Records() {
		if err != nil {
			return err
		}
		chunk = append(chunk, record)
		bytes += proto.Size(record.Message) + proto.Size(record.Group)
		if len(chunk) >= maxBatchMessages || bytes >= maxBatchBytes {
			if err := send(); err != nil {
				return err
			}
		}
	}
	return send()
}

func (im *importer) addAll(ctx context.Context, chunks <-chan []chatexport.Record) error {
	for chunk := range chunks {
		for _, record := range chunk {
			if err := cmp.Or(im.add(ctx, record), im.issueErr); err != nil {
				return err
			}
		}
	}
	return nil
}

func (im *importer) add(ctx context.Context, r chatexport.Record) error {
	switch {
	case r.Skipped != nil || r.Warning != nil:
		im.reportNote(r)
		return nil
	case r.User != nil:
		return im.addUser(ctx, r.User)
	case r.Joiners != nil:
		if im.chat.Error != "" {
			return nil
		}
		return im.failChat(im.addJoiners(ctx, r.Joiners))
	case r.Message != nil:
		im.countMessage(r.Message)
		if im.chat.Error != "" {
			return nil
		}
		im.locations[r.Message] = r.Location
		return im.failChat(im.addMessage(ctx, r.Message, r.ThreadID))
	}
	if err := im.finishChat(ctx); err != nil {
		return err
	}
	im.locations = map[*pb.ImportMessage]string{}
	im.chat = &chat{Chat: im.startChat(r, im.export.Format())}
	if im.chat.Error != "" {
		return nil
	}
	return im.failChat(im.openChat(ctx, r))
}

func (im *importer) addUser(ctx context.Context, req *pb.ImportUserRequest) error {
	var resp pb.ImportUserResponse
	err := im.server.call(ctx, "Imports.User", req, &resp)
	if rejected := asRejection(err); rejected != nil {
		im.record(Issue{Kind: Failed, Location: "user " + req.UserId, Reason: rejected.Reason, Detail: rejected.Message})
		return nil
	}
	if resp.Created {
		im.Users++
	}
	return err
}

// failChat gives up the current conversation if err affects no other. Otherwise, it returns err.
func (im *importer) failChat(err error) error {
	rejected := asRejection(err)
	if rejected == nil {
		return err
	}
	im.chat.Error = rejected.Reason
	im.report(Failed, "", rejected.Reason, rejected.Message)
	return nil
}

// These errors have the server's type, so that they fail only their own conversation.
var (
	errOwnerRequired  = &transport.Error{Code: "invalid", Reason: "owner_required", Message: "the export names no owner for this group; pass --owner"}
	errGroupDeleted   = &transport.Error{Code: "conflict", Reason: "import_target_deleted", Message: "this group was deleted after an import; pass --recreate"}
	errUnknownMembers = &transport.Error{
		Code:   "conflict",
		Reason: "unknown_members",
		Message: "the group has members whom this export does not show, and they would read its new messages; " +
			"export the whole chat and map them, or remove them from the group",
	}
	errOtherNumbering = &transport.Error{
		Code:   "conflict",
		Reason: "other_numbering",
		Message: "the chat was imported from an export with another start, and each Telegram account numbers its messages differently; " +
			"export the whole chat from the same account",
	}
	errTooManyCopies = &transport.Error{Code: "conflict", Reason: "too_many_copies", Message: "too many groups were imported with this chat's name and start"}
)

// openChat creates or finds a conversation, and locks it so that no new message ends the import.
func (im *importer) openChat(ctx context.Context, r chatexport.Record) (err error) {
	if r.Group != nil {
		im.chat.group = r.Group
		im.chat.members = r.Group.MemberIds
		err = im.openGroup(ctx, r.Group, r.Readers)
	} else {
		err = im.createChat(ctx, "Imports.Direct", r.Direct)
	}
	if err == nil {
		err = im.findAbsent(ctx, r)
	}
	if err != nil || im.chat.hasUnknownMembers {
		return err
	}
	im.chat.needsKnownStart = im.isNumberedByAccount()
	return im.setLock(ctx, true)
}

func (im *importer) openGroup(ctx context.Context, req *pb.ImportGroupRequest, readers chatexport.Readers) error {
	if req.OwnerId == "" {
		return errOwnerRequired
	}
	// Each copy of a group has its own source ID, so a later run finds the one that still exists.
	sourceID, members := req.SourceId, req.MemberIds
	for next := 2; next <= maxCopies+1; next++ {
		isOther, err := im.holdsOtherChat(ctx, readers)
		if err == nil && !isOther {
			err = im.findUnknownMembers(ctx, readers)
		}
		if err == nil && !isOther && !im.chat.hasUnknownMembers {
			err = im.createGroup(ctx, req, members)
		}
		isDeleted := asRejection(err) != nil && asRejection(err).Reason == errGroupDeleted.Reason
		switch {
		case isDeleted && !im.opts.Recreate:
			return errGroupDeleted
		case !isDeleted && !isOther:
			return err
		}
		im.chat.ConversationID = 0
		req.SourceId = fmt.Sprintf("%s#%d", sourceID, next)
	}
	return errTooManyCopies
}

// createGroup creates or finds a group, and adds its members in batches.
func (im *importer) createGroup(ctx context.Context, req *pb.ImportGroupRequest, members []string) error {
	for limit := maxMembersPerCall; ; {
		req.MemberIds = members[:min(len(members), limit)]
		err := im.createChat(ctx, "Imports.Group", req)
		if rejected := asRejection(err); rejected != nil && rejected.Reason == "too_many_items" {
			if lower, _ := strconv.Atoi(rejected.Params["limit"]); lower > 0 && lower < len(req.MemberIds) {
				limit = lower
				continue
			}
		}
		members = members[len(req.MemberIds):]
		if err != nil || len(members) == 0 {
			return err
		}
	}
}

func (im *importer) createChat(ctx context.Context, method string, req proto.Message) error {
	var resp pb.ImportChatResponse
	if err := im.server.call(ctx, method, req, &resp); err != nil {
		return err
	}
	im.chat.ConversationID = resp.ConversationId
	im.chat.Created = im.chat.Created || resp.Created
	return nil
}

func (im *importer) setLock(ctx context.Context, locked bool) error {
	req := &pb.ImportMessagesRequest{ConversationId: im.chat.ConversationID, More: locked}
	return im.server.call(ctx, "Imports.Messages", req, &pb.ImportMessagesResponse{})
}

// finishChat sends the current conversation's pending messages, and unlocks it. A failed conversation stays locked
// until the server's timeout, so that the operator can fix the cause and resume.
func (im *importer) finishChat(ctx context.Context) error {
	if im.chat == nil || im.chat.Error != "" {
		return nil
	}
	err := im.flushThreads(ctx)
	if err == nil {
		err = im.setLock(ctx, false)
	}
	im.chat.Finished = err == nil
	return im.failChat(err)
}

// Inspect returns what Run would send, without a server. It cannot predict what the server would reject.
func Inspect(ctx context.Context, export *chatexport.Export, opts Options) (*Summary, error) {
	t := newTally(opts)
	t.authors = map[authorKey]*Author{}
	for r, err := range export.Records() {
		if err := cmp.Or(err, t.issueErr, context.Cause(ctx)); err != nil {
			return &t.Summary, err
		}
		switch {
		case r.Skipped != nil || r.Warning != nil:
			t.reportNote(r)
		case r.User != nil:
			t.Users++
		case r.Joiners != nil:
		case r.Message != nil:
			t.countMessage(r.Message)
			if err := t.inspectFiles(export, r); err != nil {
				return &t.Summary, err
			}
			t.showProgress()
		default:
			c := t.startChat(r, export.Format())
			if c.Error == "" && r.Group != nil && r.Group.OwnerId == "" && !r.Readers.IsPrivate {
				t.report(Warning, "", errOwnerRequired.Reason, errOwnerRequired.Message)
			}
		}
	}
	t.reportUnusedMappings()
	return &t.Summary, t.issueErr
}

func (t *tally) inspectFiles(export *chatexport.Export, r chatexport.Record) error {
	for _, media := range localFiles(r.Message) {
		file, size, err := openFile(export, media)
		if lost, ok := errors.AsType[*lostFileError](err); ok {
			t.reportLostFile(r.Location, media, lost)
			continue
		}
		if err != nil {
			return err
		}
		if err := file.Close(); err != nil {
			return fmt.Errorf("close an attachment: %w", err)
		}
		t.Files++
		t.FileBytes += size
	}
	return nil
}
