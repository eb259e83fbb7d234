package webhooks

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// The check runs after a command has succeeded, so the backend never sees a request that would fail anyway. A rewrite
// changes the request and runs the command again. Rewriting the command's rows instead would miss whatever its
// hooks have derived from the text, such as mentions.

// CheckRequired rejects messages and shared text when their check gets no answer.
var CheckRequired = policy.NewBool("check_required", false, policy.Setting[bool]{ServerSet: true,
	About: "rejects a message if the webhook that checks it does not respond."})

// checkHookFor returns the hook that checks a command's messages and shared text, or nil if it can have neither. It
// returns an error if a public command has text without a (user_text) option.
func checkHookFor(m *entity.Method) (entity.CommandHook, error) {
	var errs []error
	shared := false
	for _, f := range textFields(m.New().ProtoReflect().Descriptor(), 0, map[textField]bool{}) {
		shared = shared || f.use == pb.TextField_SHARED || f.use == pb.TextField_EMOJI
		if f.use == 0 && m.IsPublic() {
			errs = append(errs, fmt.Errorf("%s: the field %s in %s is not classified for the pre-send check; write [(kith.v1.user_text) = SHARED] "+
				"if other users can read it, PRIVATE if they cannot, IN_MESSAGE if it becomes part of a message, or STRUCTURED if it is not free text",
				m.Name, f.FullName(), f.ParentFile().Path()))
		}
	}
	if !shared && m.On != pb.Kind_CONVERSATION || errs != nil {
		return nil, errors.Join(errs...)
	}
	return func(tx *entity.Tx, req proto.Message) error {
		if !conversation.CheckEnabled.Of(tx) || tx.IsRerun() {
			return nil
		}
		if !tx.HasWrites() && len(tx.Emitted()) == 0 { // Nothing is published, so an outage must not fail the call.
			return nil
		}
		// A tell's shared text was checked in the command that brought it to the server.
		return checkCommand(tx, m.Name, req, shared && !tx.IsTell())
	}, nil
}

// checkCommand checks the messages that a command has sent or edited, and then its shared text.
func checkCommand(tx *entity.Tx, method string, req proto.Message, hasSharedText bool) error {
	messages := slices.DeleteFunc(tx.Emitted(), func(e *entity.Event) bool { return !needsCheck(tx, e) })
	if len(messages) == 0 && !hasSharedText {
		return nil
	}
	req = proto.Clone(req)
	if len(messages) == 0 {
		addUploadName(tx, contentOf(req))
	}
	texts := textsOf(req, "", 0)
	var replacements []*pb.CheckedText
	for _, e := range messages {
		more, err := checkMessage(tx, e, req, texts)
		if err != nil {
			return err
		}
		replacements = append(replacements, more...)
	}
	if hasSharedText {
		for _, ask := range sharedChecks(texts) {
			ask.Method = method
			if ask.Content == contentOf(req) { // a scheduled message
				ask.Callback = preSendAddress(tx, 0)
			}
			more, err := check(tx, ask)
			if err != nil {
				return err
			}
			replacements = append(replacements, more...)
		}
	}
	changed, err := rewrite(texts, replacements)
	if changed {
		tx.RerunWith(req, explainRewrite)
	}
	return err
}

// addUploadName gives a scheduled file without a name the name of the caller's upload, as the command has done. The
// command has already asked for it.
func addUploadName(tx *entity.Tx, c *pb.Content) {
	file := c.GetFile()
	if file == nil || file.Name != "" || tx.Caller().IsTenant() || !conversation.IsFile(file.Media.GetRef()) {
		return
	}
	own := entity.AskOptional[*pb.DescribeFilesResponse](tx, &pb.DescribeFilesRequest{Refs: []string{file.Media.Ref}})
	for _, upload := range own.GetFiles() {
		file.Name = conversation.SanitizeFileName(upload.Name)
	}
}

// needsCheck reports whether e is a message that a user has written. Forwarded messages have their own check, and
// assistants' answers were moderated before they were streamed.
func needsCheck(tx *entity.Tx, e *entity.Event) bool {
	switch body := e.Body.(type) {
	case *pb.MessageSent:
		return !e.Imported && body.Forwarded == nil && !conversation.IsAnswer(body) && body.Content.GetCall() == nil &&
			conversation.Of(tx).GetType() != pb.Conversation_SERVICE
	case *pb.MessageEdited, *pb.RoomMessage:
		return !e.Imported
	}
	return false
}

// checkMessage checks the message that e sends or edits. texts belong to req.
func checkMessage(tx *entity.Tx, e *entity.Event, req proto.Message, texts []text) (replacements []*pb.CheckedText, err error) {
	ask := &pb.CheckMessageRequest{Content: contentOf(e.Body)}
	if edited, ok := e.Body.(*pb.MessageEdited); ok {
		ask.Seq = edited.Seq
		ask.Content = contentOf(tx.Event(edited.Seq).Body)
	}
	if ask.Seq == 0 || contentOf(req) != nil { // Callbacks cannot see a new link preview or keyboard.
		ask.Callback = preSendAddress(tx, ask.Seq)
	}
	if file := contentOf(req).GetFile(); file != nil { // The name may come from the upload.
		file.Name = cmp.Or(ask.Content.GetFile().GetName(), file.Name)
	}
	for _, t := range texts {
		if t.use == pb.TextField_IN_MESSAGE {
			t.addTo(ask)
		}
	}
	ask.Setting = settingOf(tx, cmp.Or(ask.Seq, e.Seq))
	author := tx.Caller()
	if e.By != "" && e.By != author.User { // An inline bot edits a user's message.
		author = tx.Person(e.By)
	}
	tx.As(author, func() { replacements, err = check(tx, ask) })
	return replacements, err
}

// contentOf returns the content of a request or an event, or nil if it has none.
func contentOf(m proto.Message) *pb.Content {
	if holder, ok := m.(interface{ GetContent() *pb.Content }); ok {
		return holder.GetContent()
	}
	return nil
}

// checkForwarded checks forwarded messages in one request, because the backend may have other rules for their
// destination.
func checkForwarded(tx *entity.Tx, originals []*pb.Content) (contents []*pb.Content, err error) {
	ask := &pb.CheckMessageRequest{Method: "Messages.Forward", Forwarded: originals, Callback: preSendAddress(tx, 0)}
	var texts []text
	for i, original := range originals {
		contents = append(contents, original.CloneVT())
		texts = append(texts, textsOf(contents[i], fmt.Sprintf("messages[%d].", i), pb.TextField_IN_MESSAGE)...)
	}
	for _, t := range texts {
		t.addTo(ask)
	}
	ask.Content = joinTexts(ask.Texts)
	replacements, err := check(tx, ask)
	if err != nil {
		return nil, err
	}
	if changed, err := rewrite(texts, replacements); !changed {
		return originals, err
	}
	for i, c := range contents {
		if proto.Equal(c, originals[i]) {
			continue
		}
		if file := c.GetFile(); file != nil {
			file.Name = conversation.SanitizeFileName(file.Name)
		}
		if err := conversation.ValidateContent(tx, c); err != nil {
			return nil, explainRewrite(entity.Public(err))
		}
	}
	return contents, nil
}

// explainRewrite converts an error that a rewrite has caused, so that it does not blame the user's own text.
func explainRewrite(err *entity.Error) error {
	if err.Code == entity.Overloaded || err.Code == entity.Exhausted {
		return err
	}
	return errRewriteInvalid.With(err.Msg)
}

// check returns the backend's replacements, or an error if it rejects the text. If the webhook does not respond,
// CheckRequired decides. A scheduled message passes in that case, because it was checked when it was
// scheduled, and retries would block the conversation's other jobs, including erasures.
func check(tx *entity.Tx, req *pb.CheckMessageRequest) ([]*pb.CheckedText, error) {
	if tx.Self().Kind == pb.Kind_CONVERSATION {
		req.ConversationId = tx.Self().ID
		if req.Setting == nil {
			req.Setting = settingOf(tx, 0)
		}
	}
	resp, err := entity.Ask[*pb.CheckMessageResponse](tx, req)
	switch {
	case tx.IsTell() && (err != nil || resp.Busy):
		return nil, nil
	case err != nil && entity.Public(err).Code == entity.Exhausted:
		return nil, err
	case err != nil && CheckRequired.Of(tx):
		return nil, errMessageCheckUnavailable
	case err != nil:
		return nil, nil
	case resp.Busy:
		return nil, conversation.ErrMessageCheckOverloaded
	case resp.Failed:
		return nil, errCallbackFailed
	case resp.Invalid != "":
		return nil, errRewriteInvalid.With(resp.Invalid)
	case resp.Refused && resp.Reason == "":
		return nil, conversation.ErrMessageRejected
	case resp.Refused:
		return nil, conversation.ErrMessageRejectedWithReason.With(resp.Reason)
	}
	return resp.Texts, nil
}
