package export

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
)

// files are the files of a ZIP, written one after another.
type files struct {
	zip      *zip.Writer
	at       time.Time
	manifest manifest
}

// A manifest is the content of manifest.json.
type manifest struct {
	Format   int       `json:"format"`
	MadeAt   time.Time `json:"made_at"`
	UserID   string    `json:"user_id"`
	Language string    `json:"language"`
	Files    []file    `json:"files"` // About 200 bytes of memory for each.
}

type file struct {
	Path   string `json:"path"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
	Ref    string `json:"ref,omitempty"` // of a file that somebody has uploaded

	Damaged bool `json:"damaged,omitempty"` // It is only a part of that file, and may have wrong bytes.
}

func newFiles(to io.Writer, a Archive) *files {
	z := zip.NewWriter(to)
	z.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) {
		return flate.NewWriter(w, flate.BestSpeed) // The default takes three times as long for a tenth less.
	})
	at := a.At.UTC().Truncate(time.Second)
	return &files{zip: z, at: at, manifest: manifest{Format: Format, MadeAt: at, UserID: a.Who.User, Language: a.Language}}
}

// add writes a text.
func (f *files) add(path string, content []byte) error {
	return f.write(file{Path: path}, zip.Deflate, bytes.NewReader(content))
}

// stream writes an uploaded file as it is: most are compressed already.
func (f *files) stream(path, ref string, content io.Reader) error {
	return f.write(file{Path: path, Ref: ref}, zip.Store, content)
}

func (f *files) write(entry file, method uint16, content io.Reader) error {
	sum := sha256.New()
	w, err := f.zip.CreateHeader(&zip.FileHeader{Name: entry.Path, Method: method, Modified: f.at})
	if err == nil {
		entry.Bytes, err = io.Copy(io.MultiWriter(w, sum), content)
	}
	if entry.Damaged = errors.Is(err, ErrLost); err != nil && !entry.Damaged {
		return fmt.Errorf("write a file of the copy: %w", err) // Its name must not get into a log.
	}
	entry.SHA256 = hex.EncodeToString(sum.Sum(nil))
	f.manifest.Files = append(f.manifest.Files, entry)
	return err
}

// both writes a page and the file with the same data for programs.
func (f *files) both(path string, page []byte, data any) error {
	text, err := json.Marshal(data)
	if err != nil {
		return fmt.Errorf("encode %s.json: %w", path, err)
	}
	if err := f.add(path+".html", page); err != nil {
		return err
	}
	return f.add(path+".json", text)
}

// close writes the manifest and the end of the ZIP.
func (f *files) close() error {
	text, err := json.MarshalIndent(f.manifest, "", " ")
	if err != nil {
		return fmt.Errorf("encode the manifest: %w", err)
	}
	if err := f.add("manifest.json", text); err != nil {
		return err
	}
	return f.zip.Close()
}
