package export

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/entity"
	_ "kith.example/actors/feature" // Registers the tables.
	"kith.example/actors/pb"
	"kith.example/internal/legal"
)

// Every exported table and field needs a label in Russian and Chinese.
func TestTranslations_AreComplete(t *testing.T) {
	words := map[string]bool{"yes": true}
	protoregistry.GlobalTypes.RangeMessages(func(m protoreflect.MessageType) bool {
		table, _ := proto.GetExtension(m.Descriptor().Options(), pb.E_Table).(*pb.Table)
		// Skip tables that are not exported, and a conversation's log and metadata.
		if table.GetExport() == "" ||
			strings.HasPrefix(table.Export, "conversations/") && !entity.ExportedElsewhere(table) {
			return true
		}
		collect(m.Descriptor(), words)
		names := table.Names
		if len(names) == 0 {
			for _, part := range table.Key {
				names = append(names, strings.ToLower(part.String()))
			}
		}
		for _, name := range names {
			if name != "member" && !slices.Contains(numbers, name) {
				words[strings.ReplaceAll(name, "_", " ")] = true
			}
		}
		return true
	})
	for _, name := range pb.PrivacyAction_name {
		words[strings.ToLower(strings.ReplaceAll(name, "_", " "))] = true
	}
	for _, file := range []string{"archive.go", "attachments.go", "pager.go", "chat.go", "markup.go", "names.go", "rows.go"} {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, said := range regexp.MustCompile(`(?:say|named)\("([^"]+)"`).FindAllStringSubmatch(string(source), -1) {
			words[said[1]] = true
		}
	}
	for _, language := range Languages[1:] {
		say := legal.Translator(language)
		for english := range words {
			if !strings.HasSuffix(english, "unspecified") && say(english) == english {
				t.Errorf(`missing translation; add to the .proto file: option (label) = { text: %q %s: "…" };`, english, language)
			}
		}
	}
}

// collect adds the names of the fields and values that a row can show.
func collect(d protoreflect.MessageDescriptor, words map[string]bool) {
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		if !isHumanReadable(f) || proto.GetExtension(f.Options(), pb.E_Withheld).(bool) {
			continue
		}
		if isContent(f) {
			words["text"] = true
			continue
		}
		if f.Message() != nil {
			collect(f.Message(), words)
			continue
		}
		words[strings.ReplaceAll(string(f.Name()), "_", " ")] = true
		if f.Enum() != nil {
			for j := range f.Enum().Values().Len() {
				words[strings.ToLower(strings.ReplaceAll(string(f.Enum().Values().Get(j).Name()), "_", " "))] = true
			}
		}
	}
}
