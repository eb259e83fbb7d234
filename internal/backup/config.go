package backup

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"kith.example/storage/objects"
)

// Config is the [backup] section of the configuration.
type Config struct {
	// Schedule is a cron expression in UTC, such as "0 3 * * *", "@daily" or "@every 6h". For another
	// time zone, write "CRON_TZ=Europe/Berlin 0 3 * * *". It adds checkpoints to those that
	// continuous backup takes by itself. Default: none.
	Schedule string `toml:"schedule"`
	// Dir is the backup directory, which should be on a different disk from the data. With S3, it is only
	// used to stage uploads. Default: <data_dir>/backups.
	Dir string `toml:"dir"`
	// Keep is the number of backups to retain. Named backups are not counted. Default 7.
	Keep int `toml:"keep"`
	// MaxAge is the age at which a backup is deleted, which limits how long erased data survives.
	// It also applies to named backups. The newest good backup is exempt. Default 30d.
	MaxAge time.Duration `toml:"max_age"`
	// S3 configures a bucket to store backups in, instead of the backup directory.
	S3 objects.S3Config `toml:"s3"`
	// Accept confirms that losing the data disk may lose all data: "data-disk" accepts backups on that disk,
	// and "none" accepts having no backups. Without it, kith doctor fails in both cases. Default: not set.
	Accept string `toml:"accept"`

	// ManualOnly turns off continuous and scheduled backups, as for a temporary store.
	ManualOnly bool `toml:"-"`
}

// The values of Config.Accept.
const (
	AcceptDataDisk = "data-disk"
	AcceptNone     = "none"
)

// HasDestination reports whether the operator has named a directory or a bucket.
func (c Config) HasDestination() bool { return c.Dir != "" || c.S3.Set() }

// maxKeep limits Keep, because listing takes one request per backup. 1,000 is over a month of hourly backups.
const maxKeep = 1000

// DefaultConfig returns the default settings.
func DefaultConfig() Config { return Config{Keep: 7, MaxAge: 30 * 24 * time.Hour} }

// Validate returns an error with one line per invalid setting. It does not check S3.
func (c Config) Validate() error {
	_, err := c.ParseSchedule()
	if err != nil {
		err = fmt.Errorf(`schedule is %q: %w; use a cron expression such as "0 3 * * *", "@daily" or "@every 6h"`, c.Schedule, err)
	}
	if c.Keep < 1 || c.Keep > maxKeep {
		err = errors.Join(err, fmt.Errorf("keep is %d; it must be from 1 to %d", c.Keep, maxKeep))
	}
	if c.Accept != "" && c.Accept != AcceptDataDisk && c.Accept != AcceptNone {
		err = errors.Join(err, fmt.Errorf("accept is %q; it must be %q or %q", c.Accept, AcceptDataDisk, AcceptNone))
	}
	if c.MaxAge < time.Hour {
		err = errors.Join(err, fmt.Errorf("max_age is %v; it must be at least 1h", c.MaxAge))
	}
	return err
}

// ParseSchedule returns the schedule, or nil if there is none.
func (c Config) ParseSchedule() (cron.Schedule, error) {
	spec := strings.TrimSpace(c.Schedule)
	if spec == "" {
		return nil, nil
	}
	if !strings.Contains(spec, "TZ=") {
		spec = "CRON_TZ=UTC " + spec
	}
	if _, every, ok := strings.Cut(spec, "@every "); ok {
		if d, err := time.ParseDuration(every); err == nil && d < time.Second { // The parser would round it up.
			return nil, errors.New("the interval is too short")
		}
	}
	schedule, err := cron.ParseStandard(spec + " ") // The parser panics unless a space follows the time zone.
	if err == nil && schedule.Next(time.Now()).IsZero() {
		return nil, errors.New("that date never occurs")
	}
	return schedule, err
}
