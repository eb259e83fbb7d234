package doctor

import (
	"cmp"
	"encoding/hex"
	"errors"

	"github.com/sideshow/apns2"

	"kith.example/internal/service/push"
)

// apnsFixes holds the advice for Apple's reasons.
var apnsFixes = map[string]string{
	apns2.ReasonInvalidProviderToken:   "Check key_file, key_id and team_id in push.apns, and that the key is not revoked.",
	apns2.ReasonExpiredProviderToken:   "Set this machine's clock.",
	"BadEnvironmentKeyIdInToken":       "The key is for the other environment. Change push.apns.sandbox, or use another key.",
	apns2.ReasonBadDeviceToken:         "Set push.apns.sandbox to true for builds from Xcode, and to false for TestFlight and the App Store.",
	apns2.ReasonBadTopic:               "Set push.apns.topic to the app's bundle ID.",
	apns2.ReasonDeviceTokenNotForTopic: "Set push.apns.topic to the app's bundle ID.",
	apns2.ReasonTopicDisallowed:        "Set push.apns.topic to the bundle ID of an app that the key covers, and turn on its push capability.",
	apns2.ReasonUnregistered:           "The app is no longer on that device. Use a current token.",
}

func (d diagnosis) checkAPNs() findings {
	settings := d.PushSettings(d.tenant)
	if !settings.Offer().APNs {
		return findings{Skipped.Findingf("No key for Apple devices is configured (push.apns).")}
	}
	if _, err := hex.DecodeString(d.apnsToken); err != nil {
		return findings{Failed.Findingf("The device token is not hexadecimal.").WithFix("Pass the token that the app registers.")}
	}
	target := settings.APNs.Topic + " in production"
	if settings.APNs.Sandbox {
		target = settings.APNs.Topic + " in the sandbox"
	}
	check, err := d.Push.CheckAPNs(d.ctx, d.tenant, d.apnsToken)
	refusal, isRefused := errors.AsType[*push.APNsError](err)
	switch {
	case isRefused:
		return findings{Failed.Findingf("Apple refused a test for %s: %v.", target, refusal).WithFix(apnsFix(refusal))}
	case err != nil:
		return findings{Failed.Findingf("Cannot reach APNs: %v.", err).WithFix("Allow DNS and outgoing HTTPS.")}
	case check.Refusal != nil && check.Delivers:
		return findings{Warning.Findingf("Apple refused the latest notification for %s: %v.", target, check.Refusal).WithFix(apnsFix(check.Refusal))}
	case check.Refusal != nil:
		return findings{Failed.Findingf("Apple has refused every notification for %s: %v.", target, check.Refusal).WithFix(apnsFix(check.Refusal))}
	case check.Delivers:
		return findings{OK.Findingf("Apple accepts notifications for %s.", target)}
	}
	return findings{
		OK.Findingf("Apple accepts the key for %s.", target),
		Manual.Findingf("Only a device can confirm the topic and the environment. Send a message to one and run this again, or add --apns-token TOKEN."),
	}
}

func apnsFix(refusal *push.APNsError) string {
	return cmp.Or(apnsFixes[refusal.Reason], "Check push.apns, and Apple's system status.")
}
