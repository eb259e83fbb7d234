package conversation

import (
	"errors"
	"fmt"
	"time"

	"kith.example/actors/policy"
)

const day = 24 * time.Hour

// Policy settings for editing and revoking messages.
var (
	EditWindow = policy.NewDuration("edit_window", 2*day, policy.Setting[time.Duration]{Min: 0, Max: policy.Unlimited,
		About: "is how long after sending a message its author can edit it. The default matches Telegram."})
	// RevokeWindowDirect covers both "recall" and "delete for everyone", since both remove the whole
	// message. A profile for a product that offers both uses the longer window. Baba offers only recall,
	// within 120 seconds; its unlimited deletion affects only the user's own devices.
	RevokeWindowDirect = policy.NewDuration("revoke_window_direct", 2*day, policy.Setting[time.Duration]{Min: 0, Max: policy.Unlimited,
		Profiles: map[string]time.Duration{"baba": 2 * time.Minute, "easemob": 2 * time.Minute, "chatters": policy.Unlimited},
		About: "is how long after sending a message in a direct conversation its author can revoke it (delete it for everyone), " +
			"measured by the server's clock.",
		Check: checkDirectWindow})
	RevokeWindowGroup = policy.NewDuration("revoke_window_group", 2*day, policy.Setting[time.Duration]{Min: 0, Max: policy.Unlimited,
		Profiles: map[string]time.Duration{"easemob": 2 * time.Minute},
		About: "is how long after sending a message in a group or channel its author can revoke it (delete it for everyone). Admins" +
			" can revoke messages at any time.",
		Check: checkGroupWindow})
	RevokeDirectByEither = policy.NewBool("revoke_direct_by_either", false, policy.Setting[bool]{
		Profiles: map[string]bool{"chatters": true},
		About: "lets both users in a direct conversation revoke each other's messages. If revoke_window_direct is also unlimited, " +
			"either user can clear the history for both.",
		Check: checkRevokeByEither})
)

// Clearable reports whether a user can clear a direct conversation for both sides, which is allowed if
// they could revoke every message individually.
func Clearable(p *policy.Policy) bool {
	return RevokeDirectByEither.Of(p) && RevokeWindowDirect.Of(p) == policy.Unlimited
}

// The checks below enforce the chatters profile's promises about revoking: "at least 48 hours", "either
// side" and "without any time limits".
const chattersDirect = "profile chatters promises that either side can revoke in a direct conversation at any time: "

func checkDirectWindow(p *policy.Policy, window time.Duration) error {
	if p.Name == "chatters" && window != policy.Unlimited {
		return errors.New(chattersDirect + "revoke_window_direct must be unlimited")
	}
	return checkEasemobWindow(p, "revoke_window_direct", window)
}

func checkRevokeByEither(p *policy.Policy, either bool) error {
	if p.Name == "chatters" && !either {
		return errors.New(chattersDirect + "revoke_direct_by_either must be true")
	}
	return nil
}

func checkGroupWindow(p *policy.Policy, window time.Duration) error {
	if p.Name == "chatters" && window != policy.Unlimited && window < 2*day {
		return fmt.Errorf("revoke_window_group is %v; profile chatters promises at least 48h", window)
	}
	return checkEasemobWindow(p, "revoke_window_group", window)
}

// checkEasemobWindow returns an error if a window is longer than Easemob allows, which is 7 days:
// doc.easemob.com/product/limitation.
func checkEasemobWindow(p *policy.Policy, key string, window time.Duration) error {
	switch {
	case p.Name != "easemob":
		return nil
	case window == policy.Unlimited:
		return fmt.Errorf("profile easemob: %s is unlimited; it must be from 0s to %v", key, 7*day)
	case window > 7*day:
		return fmt.Errorf("profile easemob: %s is %v; it must be from 0s to %v", key, window, 7*day)
	}
	return nil
}
