package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"kith.example/gateway/adminapi"
	"kith.example/storage/keyring"
)

// EncryptionCmd groups the commands for encryption at rest.
type EncryptionCmd struct {
	Status EncryptionStatusCmd `cmd:"" default:"withargs" help:"Check the key holders, and show how stored data is protected."`
	Rotate EncryptionRotateCmd `cmd:"" help:"Re-encrypt the store with a new data key."`
	Rewrap EncryptionRewrapCmd `cmd:"" help:"Switch to the key holders in the server's configuration file."`
	Keygen EncryptionKeygenCmd `cmd:"" help:"Create a key file for a key holder."`
}

// EncryptionFlags are shared by the `kith encryption` commands that connect to a server.
type EncryptionFlags struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// EncryptionStatusCmd shows the status of encryption at rest.
type EncryptionStatusCmd struct{ EncryptionFlags }

// Help returns the detailed help for `kith encryption status`.
func (EncryptionStatusCmd) Help() string {
	return "Examples:\n\n  kith encryption status\n  kith encryption status --json | jq .protection\n\n" +
		"The command fails if too few key holders are available for the server to restart."
}

// Run implements `kith encryption status`.
func (c *EncryptionStatusCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *EncryptionStatusCmd) Execute(out io.Writer) error {
	status, err := c.request("", adminapi.EncryptionRequest{Probe: true, CountFiles: true})
	if err == nil {
		err = c.print(out, "", status)
	}
	if err == nil && status.Available < status.Threshold {
		err = errors.New("too few key holders are available; do not restart the server until you have restored them or run kith encryption rewrap")
	}
	return err
}

// EncryptionRotateCmd replaces the data key, and waits until the old key is dropped.
type EncryptionRotateCmd struct{ EncryptionFlags }

// Help returns the detailed help for `kith encryption rotate`.
func (EncryptionRotateCmd) Help() string {
	return "Examples:\n\n  kith encryption rotate\n\n" +
		"The server stays online. The rotation continues if you interrupt this command or restart the server. If a rotation is " +
		"already in progress, the command waits for it. In a cluster, run the command on each node."
}

// rotationPoll is the polling interval for a rotation's progress.
const rotationPoll = 500 * time.Millisecond

// Run implements `kith encryption rotate`.
func (c *EncryptionRotateCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *EncryptionRotateCmd) Execute(out io.Writer) error {
	shown := &progress{out: os.Stderr}
	status, err := c.request("/rotate", struct{}{})
	for err == nil && status.Rotating && status.RotationError == "" {
		var remaining int64
		for _, k := range status.Keys {
			if !k.Active {
				remaining += k.Store + k.Index + k.RaftLog
			}
		}
		shown.show("re-encrypting: %s left", sizeText(remaining))
		time.Sleep(rotationPoll)
		status, err = c.request("", adminapi.EncryptionRequest{})
	}
	shown.clear()
	if err != nil {
		return err
	}
	if status.Rotating {
		return fmt.Errorf("the rotation has not finished, and the server will retry it: %s", status.RotationError)
	}
	return c.print(out, "Rotated the data key, and dropped the old one.", status)
}

// EncryptionRewrapCmd replaces the root key and the key holders.
type EncryptionRewrapCmd struct{ EncryptionFlags }

// Help returns the detailed help for `kith encryption rewrap`.
func (EncryptionRewrapCmd) Help() string {
	return "Examples:\n\n  kith encryption rewrap\n\n" +
		"Edit [encryption] in the server's configuration file, and run this command before you restart the server. The server " +
		"rereads the file, splits a new root key among the holders, and rotates the data key. If any holder fails, nothing changes."
}

// Run implements `kith encryption rewrap`.
func (c *EncryptionRewrapCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *EncryptionRewrapCmd) Execute(out io.Writer) error {
	status, err := c.request("/rewrap", struct{}{})
	if err != nil {
		return err
	}
	return c.print(out, "Rewrapped the keyring, and started to rotate the data key.\n"+
		"Existing backups still need the previous holders' keys: keep those keys, but not on the data disk.\n"+
		"If a key has leaked, also replace the signing keys. See /docs/backups#respond-to-a-leaked-key.", status)
}

// EncryptionKeygenCmd creates a key file.
type EncryptionKeygenCmd struct {
	Path string `arg:"" name:"file" help:"The file to create. It must not exist."`
}

// Help returns the detailed help for `kith encryption keygen`.
func (EncryptionKeygenCmd) Help() string {
	return "Examples:\n\n  kith encryption keygen /mnt/keys/kith.key\n\nRun it as the server's user, because only the file's owner can read it."
}

// Run implements `kith encryption keygen`.
func (c *EncryptionKeygenCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *EncryptionKeygenCmd) Execute(out io.Writer) error {
	if _, err := os.Lstat(c.Path); err == nil {
		return fmt.Errorf("%s already exists; choose another name", c.Path)
	}
	if err := keyring.MakeKeyFile(c.Path); err != nil {
		return err
	}
	_, err := fmt.Fprintf(out, "Created %s. Save a copy on another machine before you use it.\n", c.Path)
	return err
}

func (f *EncryptionFlags) request(path string, body any) (status adminapi.EncryptionStatus, err error) {
	err = f.call(context.Background(), http.MethodPost, "/admin/encryption"+path, body, &status)
	return status, err
}

// print writes the status, after a headline if there is one.
func (f *EncryptionFlags) print(out io.Writer, headline string, s adminapi.EncryptionStatus) error {
	if f.JSON {
		return printJSON(out, s)
	}
	colors := paletteFor(out)
	if headline != "" {
		headline += "\n\n"
	}
	if _, err := fmt.Fprintln(out, headline+s.Summary); err != nil || len(s.Keys) == 0 {
		return err
	}
	fmt.Fprintf(out, "\nKey holders: %d available, %d required\n", s.Available, s.Threshold)
	var warnings []string
	holdersErr := printTable(out, s.Holders, "", "NAME\tSTATUS\tTYPE\tLOCATION", func(h adminapi.KeyHolder) []string {
		state := "available"
		if h.IsFailing() {
			state = "unavailable"
			warnings = append(warnings, "The key holder "+h.Name+" is unavailable: "+h.Error)
		} else if h.Error != "" {
			state = "offline"
		}
		if h.OnDataDisk {
			h.Location += " (secret on the data disk)"
		}
		return []string{h.Name, state, h.Type, h.Location}
	})
	fmt.Fprintln(out)
	keysErr := printTable(out, s.Keys, "", "DATA KEY\tSTATUS\tSTORE\tSEARCH INDEX\tRAFT LOG", func(k adminapi.DataKey) []string {
		state := "active"
		if !k.Active {
			state = "being replaced"
		}
		return []string{k.ID, state, sizeText(k.Store), sizeText(k.Index), sizeText(k.RaftLog)}
	})
	if s.PlaintextFiles > 0 {
		warnings = append(warnings, fmt.Sprintf(
			"Uploaded files that are not encrypted: %d (%s). Run kith files check --encrypt.",
			s.PlaintextFiles, humanize.IBytes(s.PlaintextBytes)))
	}
	if s.RotationError != "" {
		warnings = append(warnings, "The rotation failed, and will be retried: "+s.RotationError)
	}
	if s.KeyReminder != "" {
		warnings = append(warnings, strings.TrimSpace(reminderText(s.KeyReminder)))
	}
	for _, warning := range warnings {
		fmt.Fprintf(out, "\n%s %s\n", colors.paint(yellow, "Warning:"), warning)
	}
	return errors.Join(holdersErr, keysErr)
}

func sizeText(bytes int64) string { return humanize.IBytes(uint64(bytes)) }
