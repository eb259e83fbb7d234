package keyring

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func wantErr(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("error = %v, want %v", err, want)
	}
}

func newFileHolder(t *testing.T) FileHolder {
	path := filepath.Join(t.TempDir(), "key")
	wantErr(t, MakeKeyFile(path), nil)
	return FileHolder(path)
}

func only(h Holder) Holders { return Holders{1, map[string]Holder{"a": h}} }

// fixedHolder returns itself as its share.
type fixedHolder []byte

func (h fixedHolder) Wrap(context.Context, []byte) ([]byte, error)   { return nil, nil }
func (h fixedHolder) Unwrap(context.Context, []byte) ([]byte, error) { return h, nil }

// hangingHolder never answers, and reports why it was stopped.
type hangingHolder struct {
	Holder
	stopped chan error
}

func (h hangingHolder) Unwrap(ctx context.Context, _ []byte) ([]byte, error) {
	<-ctx.Done()
	h.stopped <- ctx.Err()
	return nil, ctx.Err()
}

func TestOpen_NeedsTwoOfThreeHolders(t *testing.T) {
	dir := t.TempDir()
	a := newFileHolder(t)
	b := newFileHolder(t)
	c := newFileHolder(t)
	created := must(Create(t.Context(), dir, Holders{2, map[string]Holder{"a": a, "b": b, "c": c}}))
	wrongShare := fixedHolder(must(shareID(7).MarshalBinary()))
	hanging := hangingHolder{stopped: make(chan error, 1)}

	for _, holders := range []map[string]Holder{
		{"a": a, "b": b}, {"a": a, "b": wrongShare, "c": c}, {"a": hanging, "b": b, "c": c}, {"renamed": c, "other": a},
	} {
		opened, err := Open(t.Context(), dir, Holders{ByName: holders})
		if err != nil || !bytes.Equal(opened.Active().Secret, created.Active().Secret) {
			t.Errorf("Open with %v: error = %v, want the same key", holders, err)
		}
	}
	wantErr(t, <-hanging.stopped, context.Canceled)

	for _, test := range []struct {
		holders map[string]Holder
		want    error // for b
	}{
		{map[string]Holder{"a": a}, ErrNotConfigured},
		{map[string]Holder{"a": a, "same": a}, ErrNotConfigured},
		{map[string]Holder{"a": a, "b": b + "-missing"}, fs.ErrNotExist},
		{map[string]Holder{"a": a, "b": newFileHolder(t)}, ErrWrongKey},
		{map[string]Holder{"a": a, "b": wrongShare}, ErrWrongShare},
		{map[string]Holder{"a": a, "b": fixedHolder("short")}, ErrWrongShare},
	} {
		_, err := Open(t.Context(), dir, Holders{1, test.holders})
		locked, ok := errors.AsType[*LockedError](err)
		if !ok || locked.Have != 1 || locked.Need != 2 || !errors.Is(locked.Failures["b"], test.want) {
			t.Errorf("Open with %v: error = %v, want 1 of 2 shares and %q", test.holders, err, test.want)
		}
	}
}

func TestOpen_UsesTheNewestValidCopy(t *testing.T) {
	dir := t.TempDir()
	holders := only(newFileHolder(t))
	k := must(Create(t.Context(), dir, holders))
	first, second := filepath.Join(dir, FileName), filepath.Join(dir, CopyName)
	outdated := must(os.ReadFile(first))
	wantErr(t, k.Rotate(), nil)
	damaged := bytes.Replace(outdated, []byte(`"generation":1`), []byte(`"generation":9`), 1)

	for _, path := range []string{first, second} {
		for _, content := range [][]byte{outdated, damaged, nil} {
			wantErr(t, os.WriteFile(path, content, 0o600), nil)
			opened := must(Open(t.Context(), dir, holders))
			if !slices.Equal(opened.IDs(), k.IDs()) || copiesMatch(dir) {
				t.Fatalf("keys = %v, want %v and unchanged files", opened.IDs(), k.IDs())
			}
			wantErr(t, opened.Repair(), nil)
			if !copiesMatch(dir) {
				t.Fatal("the copies differ after Repair")
			}
		}
	}

	wantErr(t, errors.Join(os.Remove(first), os.WriteFile(second, damaged, 0o600)), nil)
	_, err := Open(t.Context(), dir, holders)
	wantErr(t, err, ErrDamaged)
	_, err = Create(t.Context(), dir, holders)
	wantErr(t, err, fs.ErrExist)
	_, err = Open(t.Context(), t.TempDir(), holders)
	wantErr(t, err, ErrMissing)
}

func TestRewrap_TestsTheNewHoldersFirst(t *testing.T) {
	dir := t.TempDir()
	backup := t.TempDir()
	old := only(newFileHolder(t))
	next := only(newFileHolder(t))
	k := must(Create(t.Context(), dir, old))
	wantErr(t, k.SaveTo(backup), nil)

	wantErr(t, k.Rewrap(t.Context(), only(fixedHolder("broken"))), ErrWrongShare)
	must(Open(t.Context(), dir, old))

	wantErr(t, k.Rewrap(t.Context(), next), nil)
	wantErr(t, k.Probe(t.Context(), old)["a"], ErrWrongKey)
	current := must(Open(t.Context(), dir, next))
	saved := must(Open(t.Context(), backup, old))
	if current.RootID() == saved.RootID() || bytes.Equal(current.Active().Secret, saved.Active().Secret) {
		t.Error("want a new root key and a new data key")
	}
}

func TestRotate_UsesNoKeyBeforeItIsDurable(t *testing.T) {
	dir := t.TempDir()
	k := must(Create(t.Context(), dir, only(newFileHolder(t))))
	second := filepath.Join(dir, CopyName)
	wantErr(t, errors.Join(os.Remove(second), os.Mkdir(second, 0o700)), nil)
	if err := k.Rotate(); err == nil || len(k.IDs()) != 1 {
		t.Errorf("Rotate = %v with keys %v, want an error and one key", err, k.IDs())
	}
}

func TestSecret_SurvivesRotationOnlyIfResealed(t *testing.T) {
	k := InMemory()
	resealed := filepath.Join(t.TempDir(), "a")
	stale := filepath.Join(t.TempDir(), "b")
	wantErr(t, errors.Join(k.MakeSecret(resealed, []byte("canary")), k.MakeSecret(stale, []byte("canary"))), nil)
	wantErr(t, errors.Join(k.Rotate(), k.ResealSecret(resealed), k.DropOldKeys()), nil)

	if text, err := k.ReadSecret(resealed); string(text) != "canary" {
		t.Errorf("ReadSecret = %q, %v, want the canary", text, err)
	}
	_, err := k.ReadSecret(stale)
	wantErr(t, err, ErrUnknownKey)
	_, err = (*Keyring)(nil).ReadSecret(resealed)
	wantErr(t, err, ErrMissing)
	_, err = k.Unseal(append(k.Seal([]byte("canary")), 0))
	wantErr(t, err, ErrAltered)
}

func TestConfig_Validate(t *testing.T) {
	file := HolderConfig{File: "key"}
	for want, c := range map[string]Config{
		"threshold must be":  {Holders: map[string]HolderConfig{"a": file, "b": file}},
		"which is 1":         {Threshold: 2},
		"exactly one":        {Holders: map[string]HolderConfig{"a": {File: "key", Command: []string{"kms"}}}},
		"key and token_file": {Holders: map[string]HolderConfig{"a": {Transit: "https://vault.example"}}},
		"https URL":          {Holders: map[string]HolderConfig{"a": {Transit: "http://vault.example", Key: "k", TokenFile: "t"}}},
	} {
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Validate = %v, want %q", err, want)
		}
	}
}
