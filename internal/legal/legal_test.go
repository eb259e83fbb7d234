package legal

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	_ "kith.example/actors/feature" // Declares the policy keys that tables refer to.
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

func policyFor(t *testing.T) *policy.Policy {
	p, ok := policy.Profile("kaliu")
	if !ok {
		t.Fatal("there is no profile kaliu")
	}
	return &p
}

func TestTerms_CompleteInEveryLanguage(t *testing.T) {
	terms, err := Load("", policyFor(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range *terms {
		var languages []string
		for _, text := range v.Texts {
			languages = append(languages, text.Language)
			if strings.Contains(text.Markdown(), "{{") || !strings.Contains(text.Markdown(), "- ") {
				t.Errorf("version %d in %s has no list of what is stored", v.Number, text.Language)
			}
		}
		if got := strings.Join(languages, " "); got != "en ru zh" {
			t.Errorf("version %d is in %s, want en ru zh", v.Number, got)
		}
	}
}

// Every table needs a description in Russian and Chinese.
func TestDataInventory_PurposesAreTranslated(t *testing.T) {
	for _, language := range []string{"ru", "zh"} {
		translate := Translator(language)
		missing := map[string]bool{}
		for _, d := range inventoryItems(policyFor(t)) {
			for _, english := range []string{d.title, d.purpose} {
				if translate(english) == english {
					missing[english] = true
				}
			}
		}
		for _, english := range []string{withAccount, withConversation, withMessage, forDays} {
			if translate(english) == english {
				missing[english] = true
			}
		}
		for english := range maps.Keys(missing) {
			t.Errorf(`missing translation; add to the .proto file: option (label) = { text: %q %s: "…" };`, english, language)
		}
	}
}

func TestLabels_DoNotConflict(t *testing.T) {
	ru, zh := Translator("ru"), Translator("zh")
	for _, l := range declaredLabels() {
		if ru(l.Text) != l.Ru || zh(l.Text) != l.Zh {
			t.Errorf("%q translates to %q and %q, want %q and %q; declare it only once", l.Text, ru(l.Text), zh(l.Text), l.Ru, l.Zh)
		}
	}
}

func TestDataInventory_ListsStoredData(t *testing.T) {
	p := policyFor(t)
	entity.RequestWindow.Set(p, 5*24*time.Hour)
	list := DataInventory("en", p)
	for _, want := range []string{
		"**While your account exists**", "- your profile: ", "to show your profile to other people",
		"**While the message exists**", "**For up to 6 days**\n\n- technical data: to return the original result",
	} {
		if !strings.Contains(list, want) {
			t.Errorf("the list has no %q:\n%s", want, list)
		}
	}
	easemob, _ := policy.Profile("easemob")
	for _, want := range []string{"**For up to 180 days**\n\n- messages: ", "**For 365 days after last use**\n\n- your devices: "} {
		if list := DataInventory("en", &easemob); !strings.Contains(list, want) {
			t.Errorf("the list of easemob has no %q:\n%s", want, list)
		}
	}
	if strings.Contains(list, "to number commands sent between entities") {
		t.Error("the list has data that is about nobody")
	}
}

func TestDataInventory_SaysWhetherPostsAreOnTheWeb(t *testing.T) {
	for language, phrase := range map[string]string{"en": "on the open web", "ru": "доступны и в интернете", "zh": "在互联网上公开"} {
		for _, on := range []bool{true, false} {
			p := policyFor(t)
			policy.KeyOf("public_pages").Set(p, on)
			if got := strings.Contains(DataInventory(language, p), phrase); got != on {
				t.Errorf("with public_pages = %v, the notice in %s has %q: %v", on, language, phrase, got)
			}
		}
	}
}

func TestLoad_OperatorDirectory(t *testing.T) {
	const from = "from = 2027-01-01\n"
	for _, c := range []struct {
		name  string
		files map[string]string
		want  string // a substring of the error; empty if the input is valid
	}{
		{
			"two versions",
			map[string]string{
				"1/version.toml": from,
				"1/de.md":        "Hallo",
				"2/version.toml": "from = 2027-02-01\nmaterial = true",
				"2/de.md":        "Hallo!",
			},
			"",
		},
		{"nothing", nil, "found 0 versions"},
		{"no text", map[string]string{"1/version.toml": from}, "1 has no text"},
		{"no date", map[string]string{"1/version.toml": "material = true", "1/en.md": "a"}, "needs from"},
		{"a typing error", map[string]string{"1/version.toml": from + "materiel = true", "1/en.md": "a"}, "needs from"},
		{"no version file", map[string]string{"1/en.md": "a"}, "version.toml"},
		{
			"an earlier second version",
			map[string]string{"1/version.toml": from, "1/en.md": "a", "2/version.toml": from, "2/en.md": "b"},
			"must take effect after",
		},
		{"a book", map[string]string{"1/version.toml": from, "1/en.md": strings.Repeat("a", maxTextBytes+1)}, "too long"},
		{"many paragraphs", map[string]string{"1/version.toml": from, "1/en.md": strings.Repeat("a\n\n", maxParagraphs+1)}, "too long"},
	} {
		folder := t.TempDir()
		for name, text := range c.files {
			path := filepath.Join(folder, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		terms, err := Load(folder, policyFor(t))
		switch {
		case c.want == "" && (err != nil || len(*terms) != 2 || !(*terms)[1].Material || (*terms)[0].Texts[0].Text != "Hallo"):
			t.Errorf("%s: %v, %v", c.name, terms, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: %v, want an error with %q", c.name, err, c.want)
		}
	}
}

func TestDataInventory_PromisesNoDeletionOfRetainedMessages(t *testing.T) {
	pol, _ := policy.Profile("dev")
	log := proto.GetExtension((&pb.Log{}).ProtoReflect().Descriptor().Options(), pb.E_Table).(*pb.Table)
	for life, want := range map[time.Duration]string{policy.Unlimited: "While the chat exists", 72 * time.Hour: "For up to 3 days"} {
		entity.MessageTTL.Set(&pol, life)
		if RetentionOf(log, &pol) != want {
			t.Errorf("messages live %v: %q, want %q", life, RetentionOf(log, &pol), want)
		}
	}
}
