package botapi

import (
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/actors/limiter"
	"kith.example/storage/objects"
)

func newBudget() *limiter.Pool { return limiter.NewTenantPool(blockConfig("")) }

func newTestForm(t *testing.T, budget *limiter.Pool, owner uint64) *form {
	party := limiter.Party{Tenant: 1, Account: owner}
	f := &form{values: map[string]any{}, uploads: map[string]*upload{}, json: jsonParser{blocks: budget.EmptyLease(party)}}
	f.newSpool = func() (*spool, error) {
		file, err := objects.OpenDraft(filepath.Join(t.TempDir(), "spool"), objects.NewKey(), 0)
		return &spool{file: file, blocks: budget.EmptyLease(party)}, err
	}
	return f
}

func TestForm_ReadsFilesWithAnyName(t *testing.T) {
	for header, want := range map[string]string{
		`filename="a;b.txt"`: "a;b.txt", `filename=a b.txt`: "a b.txt", `filename=отчёт(1).pdf`: "отчёт(1).pdf",
		`filename="%D1%8F.txt"`: "я.txt", `filename*=utf-8''%D1%8F.txt`: "я.txt", `filename="100%"`: "100%", `filename=""`: "",
	} {
		const part = "\r\n--B\r\ncontent-disposition:form-data;"
		body := part + "name=media\r\n\r\n" + `[{"media":"attach://x"},{"media":"id"}]` +
			part + `name="x";` + header + "\r\n\r\nfirst" + part + "name=photo;filename=b\r\n\r\nsecond\r\n--B--"
		var p struct {
			Photo inputFile `json:"photo"`
			Media []struct {
				Media inputFile `json:"media"`
			} `json:"media"`
		}
		f := newTestForm(t, newBudget(), 1)
		defer f.close()
		if err := errors.Join(f.readBytes("multipart/form-data; boundary=B", []byte(body)), f.decode(&p)); err != nil {
			t.Fatalf("%s: %v", header, err)
		}
		attached := p.Media[0].Media.upload
		content, err := io.ReadAll(io.MultiReader(p.Photo.upload, attached))
		if err != nil || string(content) != "secondfirst" || attached.name != want || p.Media[1].Media.ref != "id" {
			t.Errorf("%s: name = %q, content = %q (%v); want %q, secondfirst", header, attached.name, content, err, want)
		}
	}
}

func TestForm_AcceptsUnescapedJSONStrings(t *testing.T) {
	for source, want := range map[string]string{
		"a\nb": "a\nb", "\t\r\n\x00\x1b[0m": "\t\r\n\x00\x1b[0m", `\"a\\` + "\n": "\"a\\\n",
		`1\.5 \' \я \/`: `1.5 ' я /`, "a\\\nb": "a\nb", `\n\u00e9\\n`: "\né\\n",
	} {
		object := "{\n\t\"text\": \"" + source + "\"\n}"
		for contentType, body := range map[string]string{
			"application/json": `{"a":` + object + `}`, "application/x-www-form-urlencoded": "a=" + object,
		} {
			var p struct {
				A struct {
					Text string `json:"text"`
				} `json:"a"`
			}
			f := newTestForm(t, newBudget(), 1)
			if err := errors.Join(f.readBytes(contentType, []byte(body)), f.decode(&p)); err != nil || p.A.Text != want {
				t.Errorf("%s with %q: text = %q (%v), want %q", contentType, source, p.A.Text, err, want)
			}
		}
	}
}

func TestForm_LimitsJSON(t *testing.T) {
	budget := newBudget()
	read := func(owner uint64, contentType, body string) (*form, error) {
		f := newTestForm(t, budget, owner)
		return f, errors.Join(f.readBytes(contentType, []byte(body)), f.decode(&struct {
			A struct{} `json:"a"`
		}{}))
	}
	if _, err := read(1, "application/json", `{"x":"`+strings.Repeat("\n", maxParamBytes/2)+`"}`); !errors.Is(err, errTooLarge) {
		t.Errorf("too many control characters: got %v, want errTooLarge", err)
	}
	many := "{\"\n\":[" + strings.Repeat(`{},`, maxJSONTokens) + `0]}`
	for contentType, body := range map[string]string{"application/json": many, "application/x-www-form-urlencoded": "a=" + many} {
		if _, err := read(1, contentType, body); !errors.Is(err, errTooLarge) {
			t.Errorf("%s with too many values: got %v, want errTooLarge", contentType, err)
		}
	}
	large := `{"x":"` + strings.Repeat("x", maxJSONBlocks*jsonBlockBytes) + `"}`
	for i := range maxOwnerBlocks/maxJSONBlocks + 1 {
		if _, err := read(2, "application/json", large); (err == nil) != (i < maxOwnerBlocks/maxJSONBlocks) {
			t.Errorf("concurrent request %d: got %v", i, err)
		}
	}
	for range maxOwnerBlocks {
		f, err := read(3, "application/json", large)
		f.close()
		if err != nil {
			t.Fatalf("another owner's sequential request: %v", err)
		}
	}
}

func TestNormalizeURL_DropsLongURL(t *testing.T) {
	if got := normalizeURL("example.org/" + strings.Repeat("x", maxLinkBytes)); got != "" {
		t.Errorf("got a URL of %d bytes, want none", len(got))
	}
}

func TestSpool_LimitsEachOwner(t *testing.T) {
	budget := newBudget()
	var open []*form
	upload := func(owner uint64) error {
		f := newTestForm(t, budget, owner)
		open = append(open, f)
		return f.read("multipart/form-data; boundary=B", strings.NewReader("--B\r\nContent-Disposition: form-data; name=a; filename=a\r\n\r\na\r\n--B--"))
	}
	for i := range maxOwnerBlocks + 1 {
		if err := upload(1); (err != nil) != (i == maxOwnerBlocks) {
			t.Fatalf("upload %d: error = %v", i, err)
		}
	}
	if err := upload(2); err != nil {
		t.Errorf("another owner's upload: %v", err)
	}
	if err := open[0].spool.reserve(maxUploadBytes + 1); !errors.Is(err, errTooLarge) {
		t.Errorf("a large upload: error = %v, want %v", err, errTooLarge)
	}
	for _, f := range open {
		f.close()
	}
	if used := budget.Stats().Used; used != 0 {
		t.Errorf("after closing, %d blocks are reserved, want none", used)
	}
}
