package conversation

import (
	"errors"
	"fmt"
	"time"

	"kith/actors/policy"
)

const day = 24 * time.Hour

// How long a message can be edited and revoked.
var (
	EditWindow = policy.NewDuration("edit_window", 2*day, policy.Setting[time.Duration]{Min: 0, Max: policy.Unlimited,
		About: "is how long after sending a message its author can edit it. 48 h, as in Telegram."})
	// If a product can both recall a message and delete it for everybody, this is the longer
	// of the two times, because both remove the whole message. In Baba, people can delete a
	// direct message from their own devices at any time, but for both people they can only
	// recall it, within 120 seconds.
	RevokeWindowDirect = policy.NewDuration("revoke_window_direct", 2*day, policy.Setting[time.Duration]{Min: 0, Max: policy.Unlimited,
		Profiles: map[string]time.Duration{"baba": 2 * time.Minute, "easemob": 2 * time.Minute, "chatters": policy.Unlimited},
		About:    "is how long after sending a message its author can revoke it (delete it for everybody) in a direct conversation, by the server's clock.",
		Check:    checkDirectWindow})
	RevokeWindowGroup = policy.NewDuration("revoke_window_group", 2*day, policy.Setting[time.Duration]{Min: 0, Max: policy.Unlimited,
		Profiles: map[string]time.Duration{"easemob": 2 * time.Minute},
		About:    "is the same for a group. Admins of a group can revoke messages at any time, in every profile.",
		Check:    checkGroupWindow})
	RevokeDirectByEither = policy.NewBool("revoke_direct_by_either", false, policy.Setting[bool]{
		Profiles: map[string]bool{"chatters": true},
		About:    "lets both people of a direct conversation revoke all messages in it, including those of the other person. If revoke_window_direct is unlimited, too, each can clear it for both.",
		Check:    checkRevokeByEither})
)

// Clearable reports whether people can delete a whole direct conversation for both. They can if they
// could revoke each of its messages.
func Clearable(p *policy.Policy) bool {
	return RevokeDirectByEither.Of(p) && RevokeWindowDirect.Of(p) == policy.Unlimited
}

// The users of chatters were promised "at least 48 hours", "either side" and "without any time
// limits".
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
