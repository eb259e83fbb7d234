package sim

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/internal/export"
)

// checkExport makes the copy of somebody's data, and compares its messages with what they may read.
func (d *driver) checkExport(who entity.Caller) {
	w := d.w
	var out bytes.Buffer
	err := export.Archive{Who: who, Language: "en", At: w.core.Now(), Source: func(look func(v *entity.View)) error {
		view := w.db.Snapshot()
		out := w.reg.WithView(view, who, w.check.queryEnv(who.Ref()), look)
		if err := view.Close(); err != nil {
			return err
		}
		if out.Err != nil {
			return fmt.Errorf("%w %s%s", out.Err, out.Panic, out.ExceededLimit)
		}
		return nil
	}}.Write(&out)
	if refused := (*entity.Error)(nil); errors.As(err, &refused) && refused.Code == entity.NotFound {
		return // They have never been here.
	}
	if err != nil {
		w.fail("the copy for %s: %w", who.User, err)
		return
	}
	got, err := messagesIn(out.Bytes())
	if err != nil {
		w.fail("the copy for %s: %w", who.User, err)
		return
	}
	if w.check.oracleOff {
		return
	}
	for ref, t := range w.check.oracle.conversations {
		if ref.Tenant != who.Tenant || got[ref.ID] == nil && w.core.PendingTells() > 0 { // They may not have been told yet that they are there.
			continue
		}
		if want := t.readableBy(who.User); !slices.Equal(got[ref.ID], want) {
			w.fail("the copy for %s has other messages of %s than they may read:\n%q\nwant\n%q", who.User, ref, got[ref.ID], want)
		}
		delete(got, ref.ID)
	}
	for id, messages := range got {
		if len(messages) > 0 {
			w.fail("the copy for %s has the conversation %d, in which they never were", who.User, id)
		}
	}
}

// readableBy returns the messages that the copy for a user must have, as messagesIn does. Of a protected
// conversation, it has only the words of the user.
func (t *conversationModel) readableBy(user string) (all []string) {
	if t.posts.post != 0 && t.numbers[user] == 0 { // They have neither written nor liked a comment here.
		return nil
	}
	for _, seq := range slices.Sorted(maps.Keys(t.messages)) {
		if t.mayRead(user, seq) && !t.expired[seq] {
			text := t.visibleContent(user, seq).GetText().GetText()
			if t.protectedFor(user) && t.messages[seq].by != user {
				text = ""
			}
			all = append(all, fmt.Sprintf("%d %v %s", seq, t.messages[seq].content == nil, text))
		}
	}
	return all
}

// messagesIn returns the messages in a copy in their order, by conversation: the seq of each, whether it
// was revoked, and its text.
func messagesIn(file []byte) (map[uint64][]string, error) {
	z, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, err
	}
	all := map[uint64][]string{}
	for _, f := range z.File {
		if !strings.HasPrefix(f.Name, "chats/") || !strings.HasSuffix(f.Name, ".json") {
			continue
		}
		var page struct {
			Conversation uint64 `json:"conversation_id"`
			Events       []struct {
				Seq  uint64
				Body struct {
					Revoked bool
					Content struct{ Text struct{ Text string } }
				}
			}
		}
		r, err := f.Open()
		if err != nil {
			return nil, err
		}
		if err := json.NewDecoder(r).Decode(&page); err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name, err)
		}
		for _, e := range page.Events {
			all[page.Conversation] = append(all[page.Conversation], fmt.Sprintf("%d %v %s", e.Seq, e.Body.Revoked, e.Body.Content.Text.Text))
		}
	}
	return all, nil
}
