package web

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"image/png"
	"io/fs"
	"strings"
)

const (
	// minIconPixels is the smallest icon with which browsers offer to install an app.
	minIconPixels = 192
	// maxIconBytes limits the icon, which every visitor downloads.
	maxIconBytes = 256 << 10

	defaultName  = "Kith"
	pageFile     = "index.html"
	manifestFile = "manifest.webmanifest"
)

// unreadIcon adds a red dot to a PNG image. The image is inlined, because an SVG favicon cannot load files.
const unreadIcon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 100 100">` +
	`<image width="100" height="100" href="data:image/png;base64,%s"/><circle cx="78" cy="22" r="22" fill="#e5383b"/></svg>`

// Branded is the web client with an operator's name and icon. The client reads both from its page.
type Branded struct {
	// Files is like the result of Files. Read it with fs.ReadFile, which returns the changed page and manifest.
	Files fs.FS
	// Icons holds additional files to serve, by path. Each path contains a hash of the icon.
	Icons map[string][]byte
}

// Brand replaces the client's name, and its icon with a square PNG image. An empty name or a nil icon keeps Kith's.
func Brand(name string, icon []byte) (Branded, error) {
	files := Files()
	if name == "" && icon == nil {
		return Branded{Files: files}, nil
	}
	page, pageErr := fs.ReadFile(files, pageFile)
	original, manifestErr := fs.ReadFile(files, manifestFile)
	var manifest map[string]any
	if err := errors.Join(pageErr, manifestErr, json.Unmarshal(original, &manifest)); err != nil {
		return Branded{}, fmt.Errorf("load the web client: %w", err)
	}
	name = cmp.Or(name, defaultName)
	manifest["name"] = name
	manifest["short_name"] = name
	replacements := []string{defaultName, html.EscapeString(name)}
	icons := map[string][]byte{}
	if icon != nil {
		size, err := iconSize(icon)
		if err != nil {
			return Branded{}, err
		}
		hash := sha256.Sum256(icon)
		stem := fmt.Sprintf("/art/icon-%x", hash[:8])
		path := stem + ".png"
		icons[path] = icon
		icons[stem+"-unread.svg"] = fmt.Appendf(nil, unreadIcon, base64.StdEncoding.EncodeToString(icon))
		manifest["icons"] = []map[string]string{{"src": path, "sizes": fmt.Sprintf("%dx%[1]d", size), "type": "image/png"}}
		replacements = append(replacements, "/art/kith.svg", path, "/art/icon-180.png", path)
	}
	encoded, _ := json.Marshal(manifest) // Encoding decoded JSON and strings cannot fail.
	changed := map[string][]byte{
		pageFile:     []byte(strings.NewReplacer(replacements...).Replace(string(page))),
		manifestFile: encoded,
	}
	return Branded{Files: overlayFS{files, changed}, Icons: icons}, nil
}

// iconSize returns the width of a valid icon in pixels.
func iconSize(icon []byte) (int, error) {
	if len(icon) > maxIconBytes {
		return 0, fmt.Errorf("the icon has %d bytes; the limit is %d", len(icon), maxIconBytes)
	}
	image, err := png.DecodeConfig(bytes.NewReader(icon))
	if err != nil {
		return 0, fmt.Errorf("the icon must be a PNG image: %w", err)
	}
	if image.Width != image.Height || image.Width < minIconPixels {
		return 0, fmt.Errorf("the icon has %d×%d pixels; it must be square and at least %d wide", image.Width, image.Height, minIconPixels)
	}
	return image.Width, nil
}

// overlayFS replaces the contents of some files for fs.ReadFile.
type overlayFS struct {
	fs.FS
	changed map[string][]byte
}

// ReadFile implements fs.ReadFileFS.
func (o overlayFS) ReadFile(name string) ([]byte, error) {
	if data, ok := o.changed[name]; ok {
		return bytes.Clone(data), nil
	}
	return fs.ReadFile(o.FS, name)
}

// ReadDir implements fs.ReadDirFS.
func (o overlayFS) ReadDir(name string) ([]fs.DirEntry, error) { return fs.ReadDir(o.FS, name) }
