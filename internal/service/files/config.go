package files

import (
	"fmt"

	"kith/internal/media"
	"kith/internal/outbound"
	"kith/storage/objects"
)

// A Config says where files are stored.
type Config struct {
	// Dir is the folder for files, and for unfinished uploads also with S3. Default: files in data_dir.
	Dir string `toml:"dir"`
	// S3 stores files in a bucket instead. Default: none.
	S3 objects.S3Config `toml:"s3"`
	// MaxTransfers bounds the uploads and downloads at one time. Default 512: each takes a buffer of 64 KiB
	// and one of http.max_conns, of which they never take more than half. With S3 there are at most 256.
	// Visitors of public pages get a quarter of them at most.
	MaxTransfers int `toml:"max_transfers"`
	// MemoryBytes bounds what making thumbnails and cleaning videos take together; small ones can have a sixth more. An image that needs more is
	// refused: a photo takes about 6 bytes a pixel. Until Go has collected what they leave behind, the process
	// can have two or three times as much. Default 512 MiB, or a quarter of the memory if that is less.
	MemoryBytes int64 `toml:"memory_bytes"`
}

// DefaultConfig returns the defaults.
func DefaultConfig() Config { return Config{MaxTransfers: 512, MemoryBytes: media.DefaultMemoryBytes} }

const (
	maxTransfersLimit = 100_000
	// MinMemoryBytes is enough for an image of two million pixels.
	MinMemoryBytes = 32 << 20
)

// Validate reports what is wrong with c, apart from S3. The error begins with a key.
func (c Config) Validate() error {
	if c.MaxTransfers < 1 || c.MaxTransfers > maxTransfersLimit {
		return fmt.Errorf("max_transfers is %d; it must be from 1 to %d", c.MaxTransfers, maxTransfersLimit)
	}
	if c.MemoryBytes < MinMemoryBytes {
		return fmt.Errorf("memory_bytes is %d; it must be at least %d", c.MemoryBytes, MinMemoryBytes)
	}
	return nil
}

// A Scanner is a tenant's server that looks at each file before others can fetch it.
type Scanner struct {
	// URL receives a POST with the address of each file, and answers {"refused": false} or {"refused": true}.
	// After any other answer it is asked again later. Default: none; files are not held back.
	URL string `toml:"url"`
	// Secret signs the requests, as that of a webhook does.
	Secret string `toml:"secret"`
}

// webhook trusts the address, because only the operator can set it, and a scanner is usually on the local network.
func (sc Scanner) webhook() outbound.Webhook {
	return outbound.Webhook{URL: sc.URL, Secret: sc.Secret, InsecureHTTP: true, InsecurePrivateAddresses: true}
}

// Validate reports everything that is wrong with s. Each line begins with a key.
func (sc Scanner) Validate() error {
	if sc == (Scanner{}) {
		return nil
	}
	return sc.webhook().Validate()
}
