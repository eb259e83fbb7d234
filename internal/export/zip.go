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

// zipWriter writes the entries of a ZIP file in sequence and records them in the manifest.
type zipWriter struct {
	zip      *zip.Writer
	at       time.Time
	manifest manifest
}

// A manifest is the content of manifest.json.
type manifest struct {
	Format   int             `json:"format"`
	MadeAt   time.Time       `json:"made_at"`
	UserID   string          `json:"user_id"`
	Language string          `json:"language"`
	Files    []manifestEntry `json:"files"` // about 200 bytes of memory per entry
}

// manifestEntry describes one file of the export.
type manifestEntry struct {
	Path   string `json:"path"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
	Ref    string `json:"ref,omitempty"` // set for uploaded files

	Damaged bool `json:"damaged,omitempty"` // the file is incomplete and may be corrupt
}

func newZipWriter(to io.Writer, a Archive) *zipWriter {
	z := zip.NewWriter(to)
	// Entries share one compressor, which takes 1 MB. The default level is 3 times slower and saves only 10%.
	compressor, _ := flate.NewWriter(nil, flate.BestSpeed) // The level is valid.
	z.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) {
		compressor.Reset(w)
		return compressor, nil
	})
	at := a.At.UTC().Truncate(time.Second)
	return &zipWriter{zip: z, at: at, manifest: manifest{Format: Format, MadeAt: at, UserID: a.Who.User, Language: a.Language}}
}

// add writes a compressed entry.
func (z *zipWriter) add(path string, content []byte) error {
	return z.write(manifestEntry{Path: path}, zip.Deflate, bytes.NewReader(content))
}

// stream writes an uploaded file without compression, since most uploads are already compressed.
func (z *zipWriter) stream(path, ref string, content io.Reader) error {
	return z.write(manifestEntry{Path: path, Ref: ref}, zip.Store, content)
}

func (z *zipWriter) write(entry manifestEntry, method uint16, content io.Reader) error {
	sum := sha256.New()
	w, err := z.zip.CreateHeader(&zip.FileHeader{Name: entry.Path, Method: method, Modified: z.at})
	if err == nil {
		entry.Bytes, err = io.Copy(io.MultiWriter(w, sum), content)
	}
	entry.Damaged = errors.Is(err, ErrLost)
	if err != nil && !entry.Damaged {
		return fmt.Errorf("write export entry: %w", err) // Omit the file name to keep it out of logs.
	}
	entry.SHA256 = hex.EncodeToString(sum.Sum(nil))
	z.manifest.Files = append(z.manifest.Files, entry)
	return err
}

// addHTMLAndJSON writes page to path.html and data to path.json.
func (z *zipWriter) addHTMLAndJSON(path string, page []byte, data any) error {
	text, err := json.Marshal(data)
	if err != nil {
		return fmt.Errorf("encode %s.json: %w", path, err)
	}
	if err := z.add(path+".html", page); err != nil {
		return err
	}
	return z.add(path+".json", text)
}

// close writes the manifest and the ZIP central directory.
func (z *zipWriter) close() error {
	text, err := json.MarshalIndent(z.manifest, "", " ")
	if err != nil {
		return fmt.Errorf("encode the manifest: %w", err)
	}
	if err := z.add("manifest.json", text); err != nil {
		return err
	}
	return z.zip.Close()
}
