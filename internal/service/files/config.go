package files

import (
	"fmt"
	"time"

	"kith.example/internal/media"
	"kith.example/internal/outbound"
	"kith.example/storage/objects"
)

// Config configures file storage and transfer limits.
type Config struct {
	// Dir is the directory for files. With S3, it holds only unfinished uploads. Default: "files" in
	// data_dir.
	Dir string `toml:"dir"`
	// S3 stores files in a bucket instead of on disk. Default: none.
	S3 objects.S3Config `toml:"s3"`
	// MaxTransfers limits concurrent uploads and downloads. Each uses a 64 KiB buffer and one HTTP
	// connection. The limit is capped at half of http.max_conns, and at 256 with S3. The slots are
	// divided among developers, tenants and accounts. Default: 512.
	MaxTransfers int `toml:"max_transfers"`
	// MemoryBytes limits the total memory for creating thumbnails and stripping video metadata. Small
	// files may exceed it by a sixth. A photo needs about 6 bytes per pixel, and is rejected if it does
	// not fit. Between garbage collections, actual usage can be two to three times the limit. Default: 512
	// MiB or a quarter of the memory, whichever is less.
	MemoryBytes int64 `toml:"memory_bytes"`
	// UploadStallTimeout is how long an upload may make no progress. Zero means 30 seconds. Only tests set
	// it.
	UploadStallTimeout time.Duration `toml:"-"`
}

// DefaultConfig returns the default file storage settings.
func DefaultConfig() Config { return Config{MaxTransfers: 512, MemoryBytes: media.DefaultMemoryBytes} }

const (
	maxTransfersLimit = 100_000
	// MinMemoryBytes is the lowest valid MemoryBytes, enough for a 2-megapixel image.
	MinMemoryBytes = 32 << 20
)

// Validate checks all settings except S3. The error message starts with the invalid key.
func (c Config) Validate() error {
	if c.MaxTransfers < 1 || c.MaxTransfers > maxTransfersLimit {
		return fmt.Errorf("max_transfers is %d; it must be from 1 to %d", c.MaxTransfers, maxTransfersLimit)
	}
	if c.MemoryBytes < MinMemoryBytes {
		return fmt.Errorf("memory_bytes is %d; it must be at least %d", c.MemoryBytes, MinMemoryBytes)
	}
	return nil
}

// Scanner configures an external service, such as a virus scanner, that must accept each file before other
// users can download it.
type Scanner struct {
	// URL receives a POST with each file's download URL, and must respond with {"refused": false} or
	// {"refused": true}. Any other response causes a retry. Default: none; files are not scanned.
	URL string `toml:"url"`
	// Secret signs the requests in the same way as webhooks.
	Secret string `toml:"secret"`
}

// webhook allows plain HTTP and private addresses, because only the operator can set the URL and scanners
// usually run on the local network.
func (sc Scanner) webhook() outbound.Webhook {
	return outbound.Webhook{URL: sc.URL, Secret: sc.Secret, InsecureHTTP: true, InsecurePrivateAddresses: true}
}

// Validate reports all invalid settings, one per line. Each line starts with the key.
func (sc Scanner) Validate() error {
	if sc == (Scanner{}) {
		return nil
	}
	return sc.webhook().Validate()
}
