package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"kith.example/internal/backup"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage/keyfile"
	"kith.example/storage/objects"
)

// BackupFlags are the flags of `kith init` that say where backups go.
type BackupFlags struct {
	Backups     string `placeholder:"WHERE" help:"Where backups go: s3://BUCKET/PREFIX, the absolute path of a directory on another disk, data-disk, or none."`
	S3URL       string `name:"s3-url" placeholder:"URL" help:"With --backups s3://…: the endpoint, such as https://s3.eu-central-1.amazonaws.com."`
	S3AccessKey string `name:"s3-access-key" placeholder:"ID" help:"With --backups s3://…: the access key ID. The secret key is read from standard input, after any SMTP password."`
	S3Region    string `name:"s3-region" placeholder:"NAME" help:"With --backups s3://…: the bucket's region. Default: the region in an AWS endpoint, or else us-east-1."`

	Backup backup.Config `kong:"-"` // the settings that result from the flags and answers

	s3Secret     string
	keepsDeleted bool // see objects.Probe
	hasBackups   bool // the destination has the backups of an earlier server
}

func (f BackupFlags) s3Flags() string { return f.S3URL + f.S3AccessKey + f.S3Region }

const (
	bucketScheme = "s3://"
	// dataDiskSchedule turns on backups in the default directory.
	dataDiskSchedule = "@daily"
)

const backupsHelp = "Enter where backups go: a bucket, such as s3://my-bucket/kith, or a directory on another disk, such as " +
	"/mnt/backups/kith. If you accept that a failed disk loses all data, type data-disk to keep backups next to the data, or none."

// askBackups has no default answer. It repeats the question until a person's answer passes its test.
func (c *InitCmd) askBackups(p *prompter) {
	q := question{"backups", "Backups", backupsHelp, "", func(s string) bool {
		return s == backup.AcceptDataDisk || s == backup.AcceptNone || filepath.IsAbs(s) || strings.HasPrefix(s, bucketScheme)
	}}
	for given := c.BackupFlags; p.err == nil; c.BackupFlags = given {
		switch {
		case c.Backups != "" || p.asked && p.interactive:
			p.ask(&c.Backups, q)
		case p.asked:
			c.Backups = p.askScript(q)
		}
		if p.err != nil {
			return
		}
		err := c.chooseBackups(p)
		if err == nil || p.err != nil || given.Backups != "" || !p.interactive || !p.asked {
			p.err = cmp.Or(p.err, err)
			return
		}
		fmt.Fprintf(p.out, "\nThat does not work: %v.\n", err)
	}
}

// chooseBackups tests the destination in c.Backups, and sets c.Backup.
func (c *InitCmd) chooseBackups(p *prompter) error {
	if place, ok := strings.CutPrefix(c.Backups, bucketScheme); ok {
		return c.chooseBucket(p, place)
	}
	if c.s3Flags() != "" {
		return usage("--s3-url, --s3-access-key and --s3-region require --backups s3://BUCKET")
	}
	switch c.Backups {
	case "":
		c.Backup.Schedule = dataDiskSchedule
	case backup.AcceptDataDisk:
		c.Backup = backup.Config{Schedule: dataDiskSchedule, Accept: backup.AcceptDataDisk}
	case backup.AcceptNone:
		c.Backup.Accept = backup.AcceptNone
	default:
		return c.chooseDir(filepath.Clean(c.Backups))
	}
	return nil
}

func (c *InitCmd) chooseDir(dir string) error {
	if datadir.OnSameDisk(dir, c.DataDir) {
		return fmt.Errorf("%s is on the same disk as %s; mount another disk there, or choose a bucket, or choose data-disk to accept the risk", dir, c.DataDir)
	}
	if err := c.makeBackupDir(dir); err != nil {
		return fmt.Errorf("cannot use %s for backups: %w", dir, err)
	}
	all, err := backup.Repository{Dir: dir}.List(context.Background())
	c.Backup.Dir = dir
	c.hasBackups = len(all) > 0
	return err
}

func (c *InitCmd) chooseBucket(p *prompter, place string) error {
	const fromEndpoint = "default"
	given := func(s string) bool { return s != "" }
	unattended := c.S3URL != "" && c.S3AccessKey != ""
	p.ask(&c.S3URL, question{"s3-url", "S3 endpoint", "Enter the address of the S3 service, such as https://s3.eu-central-1.amazonaws.com.", "", given})
	if !unattended {
		p.ask(&c.S3Region, question{"s3-region", "Region", "Enter the bucket's region. The default suits AWS and most other services.", fromEndpoint, given})
	}
	p.ask(&c.S3AccessKey, question{"s3-access-key", "Access key ID", "Enter a key that can put, get, list and delete objects in the bucket.", "", given})
	c.s3Secret = strings.TrimSpace(p.askPassword("S3 secret key"))
	if p.err != nil {
		return p.err
	}
	s3 := objects.S3Config{URL: c.S3URL, AccessKey: c.S3AccessKey}
	s3.Bucket, s3.Prefix, _ = strings.Cut(strings.TrimSuffix(place, "/"), "/")
	if c.S3Region != fromEndpoint {
		s3.Region = c.S3Region
	}
	err := inTempDir(func(dir string) error {
		s3.SecretKeyFile = filepath.Join(dir, "secret")
		return cmp.Or(keyfile.Make(s3.SecretKeyFile, []byte(c.s3Secret)), c.testBucket(&s3))
	})
	if err != nil {
		return fmt.Errorf("cannot use %s for backups: %w", c.Backups, err)
	}
	s3.SecretKeyFile = filepath.Join(filepath.Dir(c.File), "backup-s3.secret")
	c.Backup.S3 = s3
	return nil
}

// testBucket also sets s3.VirtualHosted if the service requires it.
func (c *InitCmd) testBucket(s3 *objects.S3Config) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), backupListTimeout)
	defer cancel()
	if c.keepsDeleted, err = objects.Probe(ctx, *s3); objects.NeedsVirtualHosted(err) {
		s3.VirtualHosted = true
		c.keepsDeleted, err = objects.Probe(ctx, *s3)
	}
	if err != nil {
		return err
	}
	repo, err := config.Config{DataDir: c.DataDir, Backup: backup.Config{S3: *s3}}.Backups()
	if err != nil {
		return err
	}
	all, err := repo.List(ctx)
	c.hasBackups = len(all) > 0
	return err
}

// prepareBackups writes the files that the [backup] section of cfg needs.
func (c *InitCmd) prepareBackups(cfg config.Config) error {
	if !cfg.Backup.S3.Set() {
		return c.prepareBackupDir(cfg)
	}
	path := cfg.Backup.S3.SecretKeyFile
	if err := keyfile.Make(path, []byte(c.s3Secret+"\n")); err != nil {
		return err
	}
	existing, err := os.ReadFile(path)
	if err == nil && string(bytes.TrimSpace(existing)) != c.s3Secret {
		return errors.New(path + " already has another secret key; move it away, and try again")
	}
	return err
}

// backupSummary says where backups go, and how to restore them.
func (c *InitCmd) backupSummary() string {
	const risk = "If that disk fails, all data is lost. "
	restore := "  kith restore --config " + shellQuote(c.File)
	if c.unitUser() != nil {
		restore = "  sudo" + restore[1:]
	}
	inDataDir := "Backups go to " + filepath.Join(c.DataDir, datadir.Backups) + ", on the data disk. " + risk
	switch {
	case c.Backup.Accept == backup.AcceptNone:
		return paragraph("There are no backups, so the data is on only one disk. " + risk + "To change that, see [backup] in " + c.File + ".")
	case c.Backup.Accept == backup.AcceptDataDisk:
		return paragraph(inDataDir+"To restore, stop the server, move "+filepath.Join(c.DataDir, datadir.Store)+" away, and run:") + restore + "\n"
	case !c.Backup.HasDestination():
		return paragraph("warning: you did not choose where backups go (--backups). " + inDataDir + "kith doctor fails until you set " +
			"backup.dir, backup.s3 or backup.accept in " + c.File + ".")
	}
	text := paragraph("Backups go to "+c.Backups+". If this machine is lost, run kith init on a new one with the same answers. "+
		"Before you start the server there, run:") + restore + " --key-file SAVED-KEY\n"
	if c.hasBackups {
		text += "\n" + paragraph("warning: "+c.Backups+" already has backups. The server does not start until you restore them with "+
			"that command, or give them up with abandon_stores.")
	}
	if c.keepsDeleted {
		text += "\n" + paragraph("warning: the bucket keeps deleted data as old versions. "+objects.VersionsAdvice)
	}
	return text
}
