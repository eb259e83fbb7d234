package export

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
	"kith.example/internal/legal"
)

// rows adds an entity's rows about the user to b.
//
// An export must reveal no more about other users than the API does. Outside the user's own entity, it therefore
// has no table that records another user's decision, such as a ban, no row with only withheld fields, and no
// member numbers, which count earlier members.
func (w *writer) rows(b *pager, ref entity.Ref) error {
	last := ""
	for from, more := entity.Key(nil), true; more; more = from != nil {
		var page []entity.ExportedRow
		err := w.Source(func(v *entity.View) {
			from = v.Export(ref, from, func(r entity.ExportedRow) { page = append(page, r) })
		})
		if err != nil {
			return err
		}
		for _, r := range page {
			if err := w.prepare(r); err != nil {
				return err
			}
			if err := b.nextPageIfFull(); err != nil {
				return err
			}
			if r.Table != last || !b.open {
				b.begin(r)
				last = r.Table
			}
			if err := b.row(r); err != nil {
				return err
			}
			if entry, ok := r.Row.(*pb.CaseEntry); ok {
				if err := b.caseAttachments(ref.ID, entry); err != nil {
					return err
				}
			}
		}
	}
	b.endSection()
	return nil
}

// begin starts the section for r's table.
func (pg *pager) begin(r entity.ExportedRow) {
	pg.endSection()
	title := capitalize(pg.w.say(legal.TitleOf(r.Place)))
	s := section{title: title, reason: pg.w.say("Stored") + " " + pg.w.say(r.Purpose), anchor: r.Table, page: pg.page}
	if !slices.ContainsFunc(pg.sections, func(other section) bool { return other.anchor == s.anchor }) {
		pg.sections = append(pg.sections, s)
	}
	pg.html = pg.html.raw(`<section id="`).text(s.anchor).raw(`"><h2>`).text(s.title).raw(`</h2><p class="soft">`).text(s.reason).raw("</p>")
	pg.open = true
}

func (pg *pager) endSection() {
	if pg.open {
		pg.html = pg.html.raw("</section>")
	}
	pg.open = false
}

// row adds a row to the page.
func (pg *pager) row(r entity.ExportedRow) error {
	text, err := wire.AppendJSON(nil, r.Row)
	if err != nil {
		return fmt.Errorf("encode a row of %s: %w", r.Table, err)
	}
	key := map[string]string{}
	for _, p := range r.Key {
		key[p.Name] = p.Value
	}
	pg.data.Rows = append(pg.data.Rows, row{r.Table, r.Place, r.Purpose, key, json.RawMessage(text)})
	pg.data.bytes += len(text) + len(r.Purpose)
	before := len(pg.html)
	pg.html = pg.html.raw("<dl>")
	empty := len(pg.html)
	for _, p := range r.Key {
		if !slices.Contains(numbers, p.Name) {
			pg.html = pg.html.raw("<dt>").text(pg.w.label(p.Name)).raw(`</dt><dd dir="auto">`).text(pg.w.keyValue(p)).raw("</dd>")
		}
	}
	pg.fields(r.Row.ProtoReflect())
	if len(pg.html) == empty {
		pg.html = pg.html[:before] // No human-readable fields, so the row appears only in the JSON.
		return nil
	}
	pg.html = pg.html.raw("</dl>")
	return nil
}

// numbers lists the key parts that hold internal IDs. They appear only in the JSON.
var numbers = []string{"hour", "small", "user", "seq", "room", "number", "id"}

// prepare loads the user names and conversation titles needed to render r, and decrypts an email address.
func (w *writer) prepare(r entity.ExportedRow) error {
	if email, ok := r.Row.(*pb.EmailAddress); ok && w.DecryptEmail != nil {
		email.Address = w.DecryptEmail(w.Who.Tenant, email.Address)
	}
	for _, p := range r.Key {
		if id, err := strconv.ParseUint(p.Value, 10, entity.NumberBits); err == nil && p.Name == conversation {
			if err := w.loadTitle(id); err != nil {
				return err
			}
		}
	}
	return w.loadNames(referencedUsers(r.Row.ProtoReflect())...)
}

// conversation is the name of the key part that holds a conversation ID.
const conversation = "conversation"

// keyValue formats a key part for display.
func (w *writer) keyValue(p entity.KeyPart) string {
	switch p.Name {
	case conversation:
		id, _ := strconv.ParseUint(p.Value, 10, entity.NumberBits)
		return w.titles[id]
	case "act":
		n, _ := strconv.Atoi(p.Value)
		return w.enumLabel(pb.PrivacyAction_name[int32(n)])
	}
	return p.Value
}

// isHumanReadable reports whether a field is worth showing in the HTML. It excludes bytes and unsigned integers,
// which hold positions, counters and entity IDs. Repeated uint32 fields are shown because they hold poll
// choices.
func isHumanReadable(f protoreflect.FieldDescriptor) bool {
	switch f.Kind() {
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind, protoreflect.BytesKind:
		return false
	case protoreflect.Uint32Kind:
		return f.IsList()
	}
	return true
}

// fields adds the human-readable fields of m to the page.
func (pg *pager) fields(m protoreflect.Message) {
	all := m.Descriptor().Fields()
	for i := range all.Len() {
		f := all.Get(i)
		if !m.Has(f) || !isHumanReadable(f) {
			continue
		}
		values := []protoreflect.Value{m.Get(f)}
		if f.IsList() {
			values = nil
			for j := range m.Get(f).List().Len() {
				values = append(values, m.Get(f).List().Get(j))
			}
		}
		for _, v := range values {
			if content, ok := v.Interface().(protoreflect.Message); ok && isContent(f) {
				text := pg.w.plainText(&pb.MessageSent{Content: content.Interface().(*pb.Content)})
				pg.html = pg.html.raw("<dt>").text(pg.w.label("text")).raw(`</dt><dd dir="auto">`).text(text).raw("</dd>")
				continue
			}
			if f.Message() != nil {
				pg.fields(v.Message())
				continue
			}
			pg.html = pg.html.raw("<dt>").text(pg.w.label(string(f.Name()))).raw(`</dt><dd dir="auto">`)
			pg.html = pg.w.value(pg.html, f, v).raw("</dd>")
		}
	}
}

// isContent reports whether f is of type pb.Content.
func isContent(f protoreflect.FieldDescriptor) bool {
	return f.Message() != nil && f.Message().FullName() == (&pb.Content{}).ProtoReflect().Descriptor().FullName()
}

// label returns the translated display name of a field.
func (w *writer) label(name string) string {
	return capitalize(w.say(strings.ReplaceAll(name, "_", " ")))
}

func capitalize(words string) string {
	first, size := utf8.DecodeRuneInString(words)
	return string(unicode.ToUpper(first)) + words[size:]
}

// seconds is the threshold below which a Unix timestamp is read as seconds rather than milliseconds.
const seconds = 1e11

// value appends the value of a field.
func (w *writer) value(m markup, f protoreflect.FieldDescriptor, v protoreflect.Value) markup {
	switch f.Kind() {
	case protoreflect.BoolKind:
		return m.text(w.say("yes")) // False fields are never rendered.
	case protoreflect.Int64Kind:
		if v.Int() < seconds {
			return m.timestamp(v.Int() * 1000) // Token timestamps are in seconds.
		}
		return m.timestamp(v.Int())
	case protoreflect.EnumKind:
		if value := f.Enum().Values().ByNumber(v.Enum()); value != nil {
			return m.text(w.enumLabel(string(value.Name())))
		}
	case protoreflect.StringKind:
		if isPerson(f) {
			if v.String() != w.Who.User { // Show the user's own ID as stored.
				return m.text(w.name(v.String()))
			}
		}
	}
	return m.text(v.String())
}

// enumLabel returns the translated display name of an enum value.
func (w *writer) enumLabel(name string) string {
	return w.say(strings.ToLower(strings.ReplaceAll(name, "_", " ")))
}

// isPerson reports whether f holds a user ID.
func isPerson(f protoreflect.FieldDescriptor) bool {
	return f.Kind() == protoreflect.StringKind && slices.Contains([]protoreflect.Name{"user_id", "peer", "by"}, f.Name())
}

// referencedUsers returns the user IDs in a row's fields.
func referencedUsers(m protoreflect.Message) (ids []string) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if isPerson(f) && !f.IsList() {
			ids = append(ids, v.String())
		}
		return true
	})
	return ids
}
