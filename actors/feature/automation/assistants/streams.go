package assistants

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A writer sends its whole text with each call. A lost call or a restart then needs no recovery, and the tenant's pre-send
// check can mask text that spans chunks.

const (
	// maxStreamBytes limits the text of a stream, so that it fits in a request after JSON escaping.
	maxStreamBytes = 32 << 10
	// maxLabelChars limits the provider and the model of a stream.
	maxLabelChars = 64
	// writeInterval and writeBurst limit the rate of a stream's chunks, each of which goes to every reader.
	writeInterval, writeBurst = 50 * time.Millisecond, 40
	// A stream ends after streamSilence checks without a chunk, and a draft after draftSilence. Checks are counted
	// instead of time, so that the server's own downtime ends none.
	streamSilence, draftSilence = 6, 3
)

func startStream(tx *entity.Tx, req *pb.StartStreamRequest) (*pb.StartStreamResponse, error) {
	me, err := requireKeyWriter(tx)
	if err != nil {
		return nil, err
	}
	err = cmp.Or(
		conversation.ValidateTextField("provider", req.Provider, maxLabelChars),
		conversation.ValidateTextField("model", req.Model, maxLabelChars),
	)
	if err != nil {
		return nil, err
	}
	a := &pb.OpenAnswer{Writer: byKey, Author: me.Number, ReplyTo: req.ReplyTo, Provider: req.Provider, Model: req.Model}
	if req.ReplyTo != 0 {
		replied, _, err := conversation.ReplyTarget(tx, &pb.Reply{Seq: req.ReplyTo})
		if err != nil {
			return nil, err
		}
		if asker, _ := conversation.Member(tx, replied.By); asker.GetNumber() != me.Number {
			a.Asker = asker.GetNumber()
		}
	}
	id, err := openStream(tx, a)
	return &pb.StartStreamResponse{StreamId: id}, err
}

func writeStream(tx *entity.Tx, req *pb.WriteStreamRequest) (*pb.WriteStreamResponse, error) {
	if _, err := requireStream(tx, req.StreamId, req.Text); err != nil {
		return nil, err
	}
	tx.Spend(entity.Quota{Key: req.StreamId, Every: writeInterval, Burst: writeBurst})
	return &pb.WriteStreamResponse{}, replaceText(tx, req.StreamId, &pb.Text{Text: req.Text})
}

func finishStream(tx *entity.Tx, req *pb.FinishStreamRequest) (*pb.FinishStreamResponse, error) {
	a, err := requireStream(tx, req.StreamId, req.Text)
	if err != nil {
		return nil, err
	}
	if req.Ending < 0 || !keepsText(req.Ending) {
		return nil, entity.ErrFieldInvalid.With("ending", "must be COMPLETE, STOPPED, SILENT, TOO_LONG, TOO_LARGE or FAILED")
	}
	seq, err := sendStream(tx, req.StreamId, a, req.Text, cmp.Or(req.Ending, pb.Generated_COMPLETE))
	return &pb.FinishStreamResponse{Seq: seq}, err
}

// keepStream is a separate Step, because a rule such as slow mode can reject the message. That must fail neither Stop
// nor the timer, which then closes the stream without a message.
func keepStream(tx *entity.Tx, req *pb.KeepStreamRequest) (_ *pb.KeepStreamResponse, err error) {
	if a, ok := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: req.StreamId}); ok && a.Writer == byKey && a.Ending != 0 && canStillWrite(tx, a) {
		tx.As(writerOf(tx, a), func() { _, err = sendStream(tx, req.StreamId, a, textAt(tx, req.StreamId), a.Ending) })
	}
	return &pb.KeepStreamResponse{}, err
}

// requireKeyWriter is like requireWriter, but accepts only server keys.
func requireKeyWriter(v entity.Viewer) (*pb.Member, error) {
	me, err := requireWriter(v)
	if err == nil && v.Caller().Key() == "" {
		return nil, errStreamRequiresKey
	}
	return me, err
}

// requireWriter returns the caller's member row, or an error if they cannot stream a message here.
func requireWriter(v entity.Viewer) (*pb.Member, error) {
	me, err := conversation.RequireSender(v)
	if err != nil {
		return nil, err
	}
	if !supportsStreams(v) {
		return nil, errStreamUnsupported
	}
	return me, conversation.RequireUnencrypted(v)
}

// requireStream returns the row of the caller's stream if it accepts text. It writes nothing.
func requireStream(tx *entity.Tx, id uint64, text string) (*pb.OpenAnswer, error) {
	me, err := requireKeyWriter(&tx.View)
	if err != nil {
		return nil, err
	}
	a, ok := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: id})
	switch {
	case !ok || a.Writer != byKey || a.Author != me.Number || a.Ending != 0:
		return nil, errStreamEnded
	case len(text) > maxStreamBytes:
		return nil, entity.ErrFieldInvalid.With("text", "must be at most 32 KiB")
	}
	return a, nil
}

// openStream stores a, announces it, and returns its ID.
func openStream(tx *entity.Tx, a *pb.OpenAnswer) (id uint64, _ error) {
	open := 0
	for range openAnswers.Scan(tx, nil) {
		open++
	}
	if open >= maxOpen {
		return 0, errTooManyOpenAnswers
	}
	id = tx.Emit(&pb.AnswerPending{Question: tx.Head().Seq + 1})
	a.AskedAt = tx.Now().UnixMilli()
	openAnswers.Put(tx, pb.OpenAnswerKey{Seq: id}, a)
	scheduleCheck(tx, id, checkInterval)
	return id, nil
}

// replaceText sends readers the difference between a stream's text and next. Text that does not continue the previous
// one starts a new attempt.
func replaceText(tx *entity.Tx, id uint64, next *pb.Text) error {
	if err := conversation.RequireContent(&tx.View, pb.TextContent(next.GetText(), next.GetEntities()...)); err != nil {
		return err
	}
	partial := entity.PartialTextOf(tx, id)
	more, continues := strings.CutPrefix(next.GetText(), partial.Text)
	isReformatted := more == "" && !slices.EqualFunc(next.GetEntities(), partial.Entities, func(a, b *pb.TextEntity) bool { return proto.Equal(a, b) })
	switch {
	case partial.Attempt == 0: // After a restart, readers must see a higher attempt than any before.
		a, _ := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: id})
		partial.Attempt = 1 + uint32(min(since(tx, a.AskedAt), maxAnswerTime).Milliseconds())
	case !continues || isReformatted:
		partial = entity.PartialText{Attempt: partial.Attempt + 1, At: partial.At}
		more = next.GetText()
	}
	signalText(tx, id, partial, more, next.GetEntities())
	return nil
}

// sendStream sends the text of a stream as the caller's message, unless it is blank, and closes the stream.
func sendStream(tx *entity.Tx, id uint64, a *pb.OpenAnswer, whole string, ending pb.Generated_Ending) (seq uint64, _ error) {
	shown := conversation.TruncateText(tx, whole)
	if strings.TrimSpace(whole) == "" {
		closeAnswer(tx, id, 0)
		return 0, nil
	}
	if err := conversation.RequireContent(tx, pb.TextContent(whole)); err != nil {
		return 0, err
	}
	message := &pb.MessageSent{Content: pb.TextContent(shown), Generated: &pb.Generated{
		Provider: a.Provider,
		Model:    a.Model,
		Id:       generatedID(tx, id),
		Ending:   ending,
		More:     len(shown) < len(whole),
		External: true,
	}}
	_ = conversation.SetReply(tx, message, &pb.Reply{Seq: a.ReplyTo}) // If that message has gone, this one is not a reply.
	seq = conversation.Send(tx, message)
	if message.Generated.More {
		storeParts(tx, seq, whole, a.Author)
	}
	closeAnswer(tx, id, seq)
	return seq, nil
}

// endStream makes a server key's stream reject further text, and sends what it has.
func endStream(tx *entity.Tx, id uint64, ending pb.Generated_Ending) {
	if setEnding(tx, id, ending) {
		tx.Continue(&pb.KeepStreamRequest{StreamId: id})
		scheduleCheck(tx, id, checkInterval)
	}
}

// setEnding reports false if the stream already has an ending.
func setEnding(tx *entity.Tx, id uint64, ending pb.Generated_Ending) bool {
	key := pb.OpenAnswerKey{Seq: id}
	a := openAnswers.Edit(tx, key)
	if a.Ending != 0 {
		return false
	}
	a.Ending = ending
	openAnswers.Put(tx, key, a)
	return true
}

// checkStream ends a stream or a draft that is silent or overdue, or whose writer can no longer send it.
func checkStream(tx *entity.Tx, id uint64) {
	key := pb.OpenAnswerKey{Seq: id}
	a := openAnswers.Edit(tx, key)
	a.SilentChecks++
	if at := entity.PartialTextOf(tx, id).At; at != 0 && at != a.GrownAt {
		a.GrownAt = at
		a.SilentChecks = 0
	}
	isSilentFor := func(checks int) bool { return int(a.SilentChecks) >= checks*max(1, int(tx.Policy().ClockSpeed)) }
	switch {
	case a.Ending != 0, !canStillWrite(tx, a), a.Writer == byBot && (isSilentFor(draftSilence) || isOverdue(tx, a)):
		closeAnswer(tx, id, 0)
	case isSilentFor(streamSilence):
		endStream(tx, id, pb.Generated_SILENT)
	case isOverdue(tx, a):
		endStream(tx, id, pb.Generated_TOO_LONG)
	default:
		openAnswers.Put(tx, key, a)
		scheduleCheck(tx, id, checkInterval)
	}
}

func writerOf(v entity.Viewer, a *pb.OpenAnswer) entity.Caller {
	return v.Person(conversation.Name(v, a.Author))
}

func canStillWrite(tx *entity.Tx, a *pb.OpenAnswer) (yes bool) {
	if writer := writerOf(tx, a); writer.User != "" {
		tx.As(writer, func() {
			_, err := requireWriter(&tx.View)
			yes = err == nil
		})
	}
	return yes
}
