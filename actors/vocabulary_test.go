package actors_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// retiredWords maps words that must not appear in identifiers or paths to the standard terms.
// "Follower" and "letter" are not listed, because they also have standard meanings.
var retiredWords = map[string]string{
	"beholder":  "filter",
	"bulletin":  "commit results",
	"chore":     "job",
	"clan":      "tribe",
	"courier":   "sender",
	"crew":      "work group",
	"deed":      "action",
	"depot":     "service",
	"desk":      "service or handler",
	"door":      "server, transport or listener",
	"enquiry":   "question or query",
	"errand":    "job",
	"film":      "video",
	"folk":      "people",
	"gathering": "meetup",
	"glance":    "summary",
	"glimpse":   "preview",
	"hushed":    "subtle or muted",
	"inward":    "invoke",
	"lacuna":    "missed messages",
	"outlet":    "egress filter",
	"parcel":    "payload",
	"patience":  "timeout",
	"picture":   "image",
	"plant":     "mutant",
	"plea":      "removal request",
	"plead":     "request removal",
	"porch":     "peer listener",
	"posing":    "false age",
	"prosaic":   "plain text",
	"pulse":     "heartbeat",
	"ration":    "daily quota",
	"rejudge":   "recheck",
	"scribe":    "author",
	"shelf":     "blob index, directory or bucket",
	"shelve":    "blob index, directory or bucket",
	"showcase":  "public pages",
	"sieve":     "filter",
	"stamp":     "revision or timestamp",
	"standin":   "fake",
	"stories":   "browser tests",
	"story":     "browser test",
	"veil":      "stub",
	"warden":    "watchdog",
	"whither":   "destination",
}

var (
	sourceFile      = regexp.MustCompile(`\.(go|proto|tsx?|m?js)$`)
	commentOrString = regexp.MustCompile(`//.*|(?s:/\*.*?\*/)|"(\\.|[^"\\\n])*"|'(\\.|[^'\\\n])*'|` + "`[^`]*`")
	identifierWord  = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]{2,}`)
	testFunction    = regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	// A subject has at most four words and does not begin like a sentence.
	testName     = regexp.MustCompile(`^Test([A-Z]+[a-z0-9]*){1,4}(_\w+)?$`)
	sentenceName = regexp.MustCompile(`^Test(An?|The|What|Who|Whoever|No|Nobody|Nothing|Each|Every)[A-Z][a-z]`)
)

// libraryNames removes the names of other libraries that contain a retired word.
var libraryNames = strings.NewReplacer("SetDtStampTime", "", "timeStamp", "")

// findRetired returns the retired words in a path or in the identifiers of source code.
func findRetired(code string) (found []string) {
	for _, word := range identifierWord.FindAllString(commentOrString.ReplaceAllString(libraryNames.Replace(code), " "), -1) {
		for _, ending := range []string{"s", "d", "ed"} {
			if stem := strings.TrimSuffix(strings.ToLower(word), ending); retiredWords[stem] != "" && !slices.Contains(found, stem) {
				found = append(found, stem)
			}
		}
	}
	return found
}

func TestVocabulary_FindsRetiredWords(t *testing.T) {
	got := findRetired(`frontDoor, SEND_FILMS, isVeiled = duration, history, "desk" // porch`)
	if want := []string{"door", "film", "veil"}; !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

func TestVocabulary_RepositoryUsesStandardNames(t *testing.T) {
	root := os.DirFS("..")
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains([]string{".git", "bin", "data", "dist", "node_modules"}, d.Name()) {
			return fs.SkipDir
		}
		var code []byte
		if sourceFile.MatchString(name) && !strings.HasSuffix(name, ".pb.go") {
			code, err = fs.ReadFile(root, name)
		}
		for _, word := range findRetired(path.Base(name) + "\n" + string(code)) {
			t.Errorf("%s: a name contains %q; use %s", name, word, retiredWords[word])
		}
		for _, test := range testFunction.FindAllSubmatch(code, -1) {
			if !testName.Match(test[1]) || sentenceName.Match(test[1]) {
				t.Errorf("%s: name %s as TestSubject_Rule", name, test[1])
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
