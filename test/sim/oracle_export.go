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

	"kith.example/actors/entity"
	"kith.example/internal/export"
)

// checkExport exports a user's data and checks that it contains exactly the messages that the user may
// read.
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
		return // The user does not exist.
	}
	if err != nil {
		w.fail("export for %s: %w", who.User, err)
		return
	}
	got, err := messagesIn(out.Bytes())
	if err != nil {
		w.fail("export for %s: %w", who.User, err)
		return
	}
	if w.check.oracleOff {
		return
	}
	for ref, t := range w.check.oracle.conversations {
		if ref.Tenant != who.Tenant || got[ref.ID] == nil && w.core.PendingTells() > 0 { // The tell that adds the dialog may still be pending.
			continue
		}
		if want := t.readableBy(who.User); !slices.Equal(got[ref.ID], want) {
			w.fail("the export for %s has the wrong messages in %s:\n%q\nwant\n%q", who.User, ref, got[ref.ID], want)
		}
		delete(got, ref.ID)
	}
	for id, messages := range got {
		if len(messages) > 0 {
			w.fail("the export for %s contains conversation %d, which the user never joined", who.User, id)
		}
	}
}

// readableBy returns the messages expected in a user's export, in the format of messagesIn. In a protected
// conversation, only the user's own text is included.
func (t *conversationModel) readableBy(user string) (all []string) {
	if t.posts.post != 0 && t.numbers[user] == 0 { // The user has not written or liked a comment in this thread.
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

// messagesIn parses an export and returns each conversation's messages in order, formatted as "seq revoked
// text".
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
