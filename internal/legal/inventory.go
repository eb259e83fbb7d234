package legal

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// These retention periods are the headings of the data inventory.
const (
	withAccount      = "While your account exists"
	withConversation = "While the chat exists"
	withMessage      = "While the message exists"
	forDays          = "For up to %d days"
	afterUse         = "For %d days after last use"
)

// messages is the export path of the message log.
const messages = "conversations/<id>/messages"

// technical is the title for internal bookkeeping data, which is not exported.
const technical = "technical data"

// singleStaffNotice discloses the policy key single_staff.
const singleStaffNotice = "This service has a single member of staff. No second person approves access to your data or reviews your appeals."

// publicPagesNotice discloses the policy key public_pages.
const publicPagesNotice = "Public tribes on this server are also on the open web. Anyone, including search engines, can see their " +
	"descriptions and their public posts, albums and events without an account. Your name is shown with your posts unless you hide it in " +
	"forwarded messages. Comments, profile photos and posts by minors aren’t shown."

// inventoryItem describes a table that holds personal data.
type inventoryItem struct{ retention, title, purpose string }

// DataInventory returns a Markdown list of the personal data that the server stores and its purposes,
// grouped by retention period and followed by the server's region. Missing translations fall back to English.
func DataInventory(language string, pol *policy.Policy) string {
	translate := Translator(language)
	var out strings.Builder
	life, title := "", ""
	for _, d := range inventoryItems(pol) {
		if d.retention != life {
			fmt.Fprintf(&out, "\n\n**%s**\n", d.describe(translate))
			life = d.retention
			title = ""
		}
		if d.title != title {
			fmt.Fprintf(&out, "\n- %s: ", translate(d.title))
			title = d.title
		} else {
			out.WriteString("; ")
		}
		out.WriteString(translate(d.purpose))
	}
	if policy.KeyOf("single_staff").Value(pol).(bool) {
		out.WriteString("\n\n" + translate(singleStaffNotice))
	}
	if policy.KeyOf("public_pages").Value(pol).(bool) {
		out.WriteString("\n\n" + translate(publicPagesNotice))
	}
	return strings.TrimSpace(out.String()) + regionNotice(pol, translate)
}

// describe returns the item's translated retention heading, such as "For up to 30 days".
func (i inventoryItem) describe(translate func(string) string) string {
	for _, heading := range []string{forDays, afterUse} {
		days := 0
		fmt.Sscanf(i.retention, heading, &days)
		if i.retention == fmt.Sprintf(heading, days) {
			return strings.Replace(fmt.Sprintf(translate(heading), days), " 1 days", " 1 day", 1)
		}
	}
	return translate(i.retention)
}

// personal returns the tables that hold personal data, meaning that their rows are exported or are deleted
// with an account.
var personal = sync.OnceValue(func() (tables []*pb.Table) {
	protoregistry.GlobalTypes.RangeMessages(func(m protoreflect.MessageType) bool {
		t, _ := proto.GetExtension(m.Descriptor().Options(), pb.E_Table).(*pb.Table)
		if t != nil && (t.Export != "" || t.Erase == pb.Erase_DELETE) {
			tables = append(tables, t)
		}
		return true
	})
	return tables
})

// inventoryItems returns the deduplicated inventory in display order.
func inventoryItems(pol *policy.Policy) []inventoryItem {
	all := map[inventoryItem]bool{}
	for _, t := range personal() {
		all[inventoryItem{RetentionOf(t, pol), TitleOf(t.Export), t.Purpose}] = true
	}
	return slices.SortedFunc(maps.Keys(all), func(a, b inventoryItem) int {
		return cmp.Or(
			cmp.Compare(rank(a.retention), rank(b.retention)),
			cmp.Compare(a.retention, b.retention),
			cmp.Compare(a.title, b.title),
			cmp.Compare(a.purpose, b.purpose),
		)
	})
}

// rank returns the sort position of a retention heading. Fixed periods sort last.
func rank(life string) int {
	headings := []string{withAccount, withConversation, withMessage}
	if i := slices.Index(headings, life); i >= 0 {
		return i
	}
	return len(headings)
}

// RetentionOf returns a table's retention period in English, such as "For up to 30 days".
func RetentionOf(t *pb.Table, pol *policy.Policy) string {
	const day = 24 * time.Hour
	kept := time.Duration(0)
	if t.Keep != "" {
		kept = policy.KeyOf(t.Keep).Value(pol).(time.Duration)
	}
	switch life := entity.MessageTTL.Of(pol); {
	case t.Retention == pb.Table_FOR_A_TIME:
		return fmt.Sprintf(forDays, (kept+day-1)/day+1) // Add a day, because the sweep can run hours after expiry.
	case t.Export == messages && life != policy.Unlimited:
		return fmt.Sprintf(forDays, (life+day-1)/day)
	case t.Export == messages && t.Keep != "": // Keep applies to the log's change events, not its messages.
		return withConversation
	case kept != 0 && t.Export != "":
		return fmt.Sprintf(afterUse, kept/day)
	case kept != 0:
		return fmt.Sprintf(forDays, kept/day)
	case t.Retention == pb.Table_WITH_MESSAGE:
		return withMessage
	case strings.HasPrefix(t.Export, "conversations/"):
		return withConversation
	default:
		return withAccount
	}
}

// TitleOf returns the untranslated title for a table's export path, or "technical data" if the path is
// empty.
func TitleOf(place string) string {
	place = strings.TrimSuffix(place, "/<id>")
	if place == "" {
		return technical
	}
	return strings.ReplaceAll(place[strings.LastIndexByte(place, '/')+1:], "_", " ")
}

// Translator returns a function that translates the server's user-facing text, and returns unknown text
// unchanged. It reads words/<language>.txt, whose lines have the form "English = translation". The English
// file maps table, field and enum names to display labels. Text that is not in the file is looked up in
// the label options of the .proto files.
func Translator(language string) func(string) string {
	file, _ := own.ReadFile("words/" + language + ".txt") // An unknown language has no translations.
	words := map[string]string{}
	for line := range strings.Lines(string(file)) {
		english, translated, _ := strings.Cut(strings.TrimSpace(line), " = ")
		words[english] = translated
	}
	return func(english string) string {
		return cmp.Or(words[english], labels()[language][english], english)
	}
}

// labels returns the translations that .proto files declare, by language and text. It runs on first use,
// because a custom server's files may be registered after this package is initialized.
var labels = sync.OnceValue(func() map[string]map[string]string {
	all := map[string]map[string]string{"en": {}, "ru": {}, "zh": {}}
	for _, l := range declaredLabels() {
		all["en"][l.Text] = l.En
		all["ru"][l.Text] = l.Ru
		all["zh"][l.Text] = l.Zh
	}
	return all
})

func declaredLabels() (all []*pb.Label) {
	for file := range protoregistry.GlobalFiles.RangeFiles {
		all = append(all, proto.GetExtension(file.Options(), pb.E_Label).([]*pb.Label)...)
	}
	return all
}
