package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kith.example/gateway/auth"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// A keyPlan holds the keys of a restored data directory in memory, so that a restore finds every key problem
// before it writes to the destination.
type keyPlan struct {
	server     config.Config     // of the restored server
	keys       *keyring.Keyring  // nil if the result is not encrypted
	defaultKey []byte            // the content of the default key file, if it must be created
	savedKey   []byte            // the operator's key, if it replaces the unused one of kith init
	signing    map[string][]byte // by tenant
	encrypts   bool              // the source is not encrypted, but the result is
	notes      []string          // for the operator
}

// planKeys chooses the keyring of the restored data directory. An existing keyring is always kept, because the
// signing keys, the certificates and a store that was moved aside still need it. Otherwise, the source's keyring is
// copied, because creating one would need all holders instead of the threshold.
func (c *RestoreCmd) planKeys(cfg config.Config, from unlockedStore) (p *keyPlan, err error) {
	isNew := !c.Rehearsal && c.Dest == cfg.DataDir && emptyStartGuard{cfg, cmp.Or(c.File, os.Getenv("KITH_CONFIG"))}.hasNeverStarted()
	cfg.DataDir = c.Dest
	p = &keyPlan{server: cfg, keys: from.Keys}
	switch {
	case keyring.Exists(c.Dest):
		if err = p.keepKeyring(c.holders(cfg, []string{c.Dest})); err != nil {
			err = fmt.Errorf("%s has a keyring that the server could not open: %w; a restore never replaces a keyring, so "+
				"provide its key or restore into a new directory", c.Dest, err)
		}
	case from.Keys != nil:
		if !p.opensWith(cfg.KeyHolders()) && !p.useWithoutConfig(from.holders) && !(isNew && p.adoptSavedKey(from.holders)) {
			err = inTempDir(p.rewrapper(from.holders))
		}
	case c.Encrypt:
		err = inTempDir(p.createKeyring)
	}
	if err != nil {
		return nil, err
	}
	p.encrypts = from.Keys == nil && p.keys != nil
	if p.signing, err = from.signingKeys(); err != nil { // Verification rejects such a source, unless it is turned off.
		p.notef("Some signing keys cannot be restored: %v.", err)
	}
	for tenant := range p.signing {
		if _, err := p.keys.ReadSecret(auth.OwnKeyPath(c.Dest, tenant)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%w; a restore never overwrites a key, so move that file away to restore it from %s", err, c.Src)
		}
	}
	return p, nil
}

// keepKeyring opens the destination's keyring with the server's holders, or else with the given ones.
func (p *keyPlan) keepKeyring(given keyring.Holders) (err error) {
	if p.keys, err = keyring.Open(context.Background(), p.server.DataDir, p.server.KeyHolders()); err == nil {
		return nil
	}
	p.keys, _ = keyring.Open(context.Background(), p.server.DataDir, given) // The first error is the one that the server would get.
	if p.keys != nil && p.useWithoutConfig(given) {
		return nil
	}
	return err
}

func (p *keyPlan) opensWith(holders keyring.Holders) bool {
	return len(p.validHolders(holders)) >= p.keys.Threshold()
}

func (p *keyPlan) validHolders(holders keyring.Holders) (valid []keyring.Holder) {
	for name, err := range p.keys.Probe(context.Background(), holders) {
		if err == nil {
			valid = append(valid, holders.ByName[name])
		}
	}
	return valid
}

// useWithoutConfig handles a restore without configured holders, and reports whether the keyring can stay as it
// is. It copies a key into the data directory only if the original server also kept it there.
func (p *keyPlan) useWithoutConfig(given keyring.Holders) bool {
	switch names := p.keys.HolderNames(); {
	case len(p.server.Encryption.Holders) > 0:
		return false
	case !slices.Equal(names, []string{config.DefaultHolder}):
		p.notef("Before you start the server, configure %d of these key holders in [encryption.holders]: %s.", p.keys.Threshold(), strings.Join(names, ", "))
		return true
	case pathExists(p.server.DefaultKeyFile()):
		return false
	}
	p.defaultKey = p.readValidKey(given)
	return p.defaultKey != nil
}

// readValidKey returns the content of a key file that has a share of the keyring, or nil.
func (p *keyPlan) readValidKey(given keyring.Holders) (key []byte) {
	for _, holder := range p.validHolders(given) {
		if file, ok := holder.(keyring.FileHolder); ok && key == nil {
			key, _ = keyfile.Read(string(file)) // On failure, the caller reports that the server has no key.
		}
	}
	return key
}

// adoptSavedKey plans to put the given key in place of the server's only key file, and reports whether that opens the keyring. The
// key that the operator has saved then also opens new backups.
func (p *keyPlan) adoptSavedKey(given keyring.Holders) bool {
	names := p.keys.HolderNames()
	if holders := p.server.Encryption.Holders; len(names) == 1 && len(holders) == 1 && pathExists(holders[names[0]].File) {
		p.savedKey = p.readValidKey(given)
	}
	return p.savedKey != nil
}

// writeSavedKey keeps the unused key next to the file. It writes in place, so that the server's system user stays the owner.
func (p *keyPlan) writeSavedKey() error {
	path := p.server.Encryption.Holders[p.keys.HolderNames()[0]].File
	unused, err := keyfile.Read(path)
	if err == nil {
		err = keyfile.Make(path+".unused", unused)
	}
	if err != nil {
		return err
	}
	p.notef("Your saved key is now in %s, so it also opens new backups. The key from kith init is not needed.", path)
	return writeInPlace(path, p.savedKey, 0o600)
}

// rewrapper returns a function that rewraps a copy of the keyring, which the old holders open, for the server's holders.
func (p *keyPlan) rewrapper(old keyring.Holders) func(scratch string) error {
	return func(scratch string) (err error) {
		if err := p.keys.SaveTo(scratch); err != nil {
			return err
		}
		if p.keys, err = keyring.Open(context.Background(), scratch, old); err != nil {
			return err
		}
		if err := p.keys.Rewrap(context.Background(), p.server.KeyHolders()); err != nil {
			return fmt.Errorf("the restored server could not start with its key holders: %w; put the key in place, or change [encryption.holders]", err)
		}
		p.notef("The restored data uses this server's key holders (%s). The source still needs its original keys.\nSave this server's key now: your old key does not open the backups that it will write.", strings.Join(p.keys.HolderNames(), ", "))
		return nil
	}
}

// createKeyring creates a keyring for the server's holders, and a default key if there is no holder yet.
func (p *keyPlan) createKeyring(scratch string) (err error) {
	holders := p.server.KeyHolders()
	if len(p.server.Encryption.Holders) == 0 && !pathExists(p.server.DefaultKeyFile()) {
		file := filepath.Join(scratch, datadir.EncryptionKeyFile)
		if err := keyring.MakeKeyFile(file); err != nil {
			return err
		}
		if p.defaultKey, err = keyfile.Read(file); err != nil {
			return err
		}
		holders.ByName[config.DefaultHolder] = keyring.FileHolder(file)
	}
	p.keys, err = keyring.Create(context.Background(), scratch, holders)
	return err
}

func inTempDir(use func(dir string) error) error {
	dir, err := os.MkdirTemp("", "kith-")
	if err != nil {
		return err
	}
	return errors.Join(use(dir), os.RemoveAll(dir))
}

func (p *keyPlan) notef(format string, args ...any) {
	p.notes = append(p.notes, fmt.Sprintf(format, args...))
}

// write creates the missing key files and prints the notes. Each key is durable before the files that need it,
// so an interrupted restore can be repeated.
func (p *keyPlan) write(terminal io.Writer) error {
	dir := p.server.DataDir
	if p.defaultKey != nil {
		if err := keyfile.Make(p.server.DefaultKeyFile(), p.defaultKey); err != nil {
			return err
		}
		p.notef("Wrote the encryption key to %s.", p.server.DefaultKeyFile())
	}
	if p.savedKey != nil {
		if err := p.writeSavedKey(); err != nil {
			return err
		}
	}
	if p.keys != nil && !keyring.Exists(dir) {
		if err := p.keys.SaveTo(dir); err != nil {
			return err
		}
	}
	for tenant, text := range p.signing {
		if err := p.keys.MakeSecret(auth.OwnKeyPath(dir, tenant), text); err != nil {
			return err
		}
	}
	if p.encrypts {
		if err := datadir.ResealSecrets(dir, p.keys, p.keys); err != nil {
			return err
		}
		p.server.Keyring = p.keys
		p.notef("Uploaded files stay unencrypted until you start the server and run kith files check --encrypt. Then create a "+
			"backup, and delete the unencrypted source and backups.\n%s", p.server.KeyReminder())
	}
	for _, note := range p.notes {
		fmt.Fprintln(terminal, note)
	}
	return nil
}
