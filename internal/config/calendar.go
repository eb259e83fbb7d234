package config

import (
	"errors"
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

// maxCalendarDates limits the holidays, and separately the workdays. It is enough for decades.
const maxCalendarDates = 1000

// Calendar defines a tenant's business days.
type Calendar struct {
	// Zone is an IANA time zone, such as "Asia/Shanghai". Default: UTC.
	Zone string `toml:"zone"`
	// Holidays lists the weekdays without work, such as "2027-01-01". Default: none.
	Holidays []string `toml:"holidays"`
	// Workdays lists the Saturdays and Sundays with work. Default: none.
	Workdays []string `toml:"workdays"`
}

// validate returns an error with one line per problem.
func (c Calendar) validate() error {
	var zone error
	if entity.Zone(c.Zone) == nil {
		zone = fmt.Errorf("zone is %s; use an IANA time zone, such as Asia/Shanghai", quote(c.Zone))
	}
	return errors.Join(zone, validateDates("holidays", c.Holidays), validateDates("workdays", c.Workdays))
}

func validateDates(setting string, dates []string) error {
	if len(dates) > maxCalendarDates {
		return fmt.Errorf("%s has %d dates; the limit is %d", setting, len(dates), maxCalendarDates)
	}
	for _, date := range dates {
		if _, err := time.Parse(time.DateOnly, date); err != nil {
			return fmt.Errorf("%s contains %s; use dates such as \"2027-01-01\"", setting, quote(date))
		}
	}
	return nil
}

func (c Calendar) load() policy.Calendar {
	return policy.Calendar{Zone: entity.Zone(c.Zone), Holidays: c.Holidays, Workdays: c.Workdays}
}
