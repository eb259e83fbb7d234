package chatexport

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"kith.example/actors/pb"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// writeZIP returns the path of a ZIP file with the given contents by name.
func writeZIP(t *testing.T, name string, files map[string]string) string {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for name, content := range files {
		must(io.WriteString(must(w.Create(name)), content))
	}
	name = filepath.Join(t.TempDir(), name)
	if err := errors.Join(w.Close(), os.WriteFile(name, b.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return name
}

func recordsOf(e *Export) (all []Record) {
	for r, err := range e.Records() {
		all = append(all, must(r, err))
	}
	return all
}

func parseText(file string, opts Options) []Record {
	return recordsOf(must(OpenBytes([]byte(file), "", opts)))
}

// wantRecords checks that each record's JSON contains the corresponding parts, which are separated by "…".
func wantRecords(t *testing.T, got []Record, want ...string) {
	t.Helper()
	for i, r := range got {
		line := string(must(r.MarshalJSON()))
		if i >= len(want) {
			t.Errorf("record %d = %s, want none", i, line)
			continue
		}
		for part := range strings.SplitSeq(want[i], "…") {
			if !strings.Contains(line, part) {
				t.Errorf("record %d = %s, want it to contain %s", i, line, part)
			}
		}
	}
	if len(got) < len(want) {
		t.Errorf("got %d records, want %d", len(got), len(want))
	}
}

const jsonLinesSample = `{"user":{"user_id":"ann"}}
{"group":{"source_id":"g","name":"Hikers"}}
{"message":{"source_id":"2","at":1700000000000},"thread_id":"1"}
{"skipped":{"location":"x","reason":"y","detail":"z"}}
{"warning":{"location":"x","reason":"y","detail":"z"}}
`

func TestJSONLines_RoundTrips(t *testing.T) {
	var b strings.Builder
	w := NewWriter(&b)
	for _, r := range parseText(jsonLinesSample, Options{}) {
		must(0, w.Write(r))
	}
	must(0, w.Flush())
	if b.String() != jsonLinesSample {
		t.Errorf("wrote %s, want %s", &b, jsonLinesSample)
	}
}

func TestJSONLines_ReportsInvalidLines(t *testing.T) {
	file := "\ufeff" + `{"direct":{"user_id":"ann","peer_id":"bob"}}` + "\r\n\n" +
		`{"message":{"colour":1}}` + "\n" + strings.Repeat("x", maxLineBytes+1) + "\n" +
		`{"message":{"source_id":"` + "\xff" + `","at":1700000000000}}` + "\n" +
		`{"group":{"name":` + "\n" + `{"message":{"source_id":"for the broken group","at":1700000000000}}` + "\n" + `{"message":{"sou`
	wantRecords(t, parseText(file, Options{}), `"direct"`, `line 3…invalid_record…colour`, `line 4…longer`, "\ufffd", `line 5…invalid_encoding`,
		`line 6…invalid_record`, `line 7…does not follow`, `line 8…truncated`)
}

func TestOpen_RejectsUnsafeZIPs(t *testing.T) {
	for _, name := range []string{"../a.jpg", "/etc/a.jpg", `..\a.jpg`} {
		if _, err := Open(writeZIP(t, "a.zip", map[string]string{"a.jsonl": jsonLinesSample, name: "x"}), Options{}); !errors.Is(err, ErrUnsafeZIP) {
			t.Errorf("Open with %s = %v, want ErrUnsafeZIP", name, err)
		}
	}
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	must(w.CreateRaw(&zip.FileHeader{Name: "a.jsonl", Method: zip.Deflate, UncompressedSize64: zipAllowanceBytes + 1}))
	must(0, w.Close())
	if _, err := indexZIP(bytes.NewReader(b.Bytes()), int64(b.Len())); !errors.Is(err, ErrUnsafeZIP) {
		t.Errorf("indexZIP of a bomb = %v, want ErrUnsafeZIP", err)
	}
}

func TestOpenFile_StaysInTheExport(t *testing.T) {
	outside := t.TempDir()
	dir := filepath.Join(outside, "export")
	secret := filepath.Join(outside, "secret")
	must(0, errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(secret, nil, 0o600), os.Symlink(secret, filepath.Join(dir, "link")),
		os.WriteFile(filepath.Join(dir, "a.jsonl"), []byte(jsonLinesSample), 0o600), os.WriteFile(filepath.Join(dir, "e\u0301.jpg"), []byte("abc"), 0o600)))
	archive := writeZIP(t, "a.zip", map[string]string{"export/a.jsonl": jsonLinesSample, "export/e\u0301.jpg": "abc", "secret": ""})
	for _, path := range []string{dir, filepath.Join(dir, "a.jsonl"), outside, archive} {
		e := must(Open(path, Options{}))
		for _, name := range []string{"../secret", secret, "link", "missing", ".", ""} {
			if _, _, err := e.OpenFile(name); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s: OpenFile(%q) = %v, want fs.ErrNotExist", path, name, err)
			}
		}
		file, size, err := e.OpenFile("é.jpg")
		if err != nil || size != 3 {
			t.Fatalf("%s: OpenFile = %d, %v, want 3 bytes", path, size, err)
		}
		recordsOf(e)
		if done, total := e.Progress(); done != total || total != int64(len(jsonLinesSample)) {
			t.Errorf("%s: Progress = %d, %d, want %d twice", path, done, total, len(jsonLinesSample))
		}
		must(0, errors.Join(file.Close(), e.Close()))
	}
}

func TestDraft_SplitsLongTexts(t *testing.T) {
	d := &draft{id: "7", author: &pb.ImportAuthor{}, replyTo: "6", attachments: []*pb.Content{fileContent("a.jpg", "")}}
	d.text.write("x")
	d.text.writeMarked(strings.Repeat("😀", maxTextUnits/2), "bold", "")
	var got []Record
	for _, m := range d.messages() {
		got = append(got, Record{Message: m})
	}
	wantRecords(t, got, `"7"…{"ref":"file:a.jpg"}}},"reply_to_id":"6"`, `"7#2"…"offset":1,"length":4094`, `"7#3"…"😀","entities":[{"type":"bold","length":2}]`)
}

func TestMarkup_FindsRanges(t *testing.T) {
	for text, want := range map[string]string{
		"*a* _b_ ~c~ `d` ```e```":       "a b c d e|bold 0 1|italic 2 1|strike 4 1|code 6 1|code 8 1",
		"😀 *_a b_*!":                    "😀 a b!|italic 3 3|bold 3 3",
		"2*3*4 snake_case_name * a *":   "2*3*4 snake_case_name * a *",
		"https://example.com/_a_/ *a\n": "https://example.com/_a_/ *a\n",
		"> a *b*\n```\n*c*```":          "a b\n\n*c*|quote 0 3|bold 2 1|pre 4 4",
	} {
		var rich richText
		whatsAppMarkup.write(&rich, text)
		got := rich.String()
		for _, e := range rich.sortedEntities() {
			got += fmt.Sprintf("|%s %d %d", e.Type, e.Offset, e.Length)
		}
		if got != want {
			t.Errorf("markup of %q = %q, want %q", text, got, want)
		}
	}
}

// FuzzRecords checks that any input yields records that can be encoded, with texts that the server accepts.
func FuzzRecords(f *testing.F) {
	for _, seed := range []string{jsonLinesSample, telegramSample, androidSample, iOSSample, "<@U1> *a* :wave: &gt; <https://a.example|_b_>"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, file string) {
		var mrkdwn richText
		(&slackParser{roster: newRoster(nil)}).markup().write(&mrkdwn, strings.ToValidUTF8(file, ""))
		texts := mrkdwn.split()
		if e, err := OpenBytes([]byte(file), "", Options{Users: map[string]string{"Ann": "ann"}}); err == nil {
			for _, r := range recordsOf(e) {
				must(r.MarshalJSON())
				if e.Format() != JSONLines {
					texts = append(texts, r.Message.GetContent().GetText())
				}
			}
		}
		for _, text := range texts {
			units := uint32(len(utf16.Encode([]rune(text.GetText()))))
			if units > maxTextUnits {
				t.Errorf("a text has %d units", units)
			}
			for _, e := range text.GetEntities() {
				if e.Length == 0 || e.Offset+e.Length > units {
					t.Errorf("the entity %v is outside %q", e, text.Text)
				}
			}
		}
	})
}
