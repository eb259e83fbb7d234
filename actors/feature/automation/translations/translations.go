// Package translations enforces the permissions and quotas for translation and transcription.
// internal/service/translate checks with it before calling the provider.
package translations

import (
	"cmp"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the internal methods of the Translations service.
var Feature = entity.Feature{Name: "translations", Parts: []entity.Part{
	entity.Query(original),
	entity.Query(allowed),
	entity.Command(spend),
}}

var (
	// Translates is true if the tenant has a translation provider.
	Translates = policy.NewBool("translates", false, policy.Setting[bool]{ServerSet: true, About: "reports whether the tenant has a translation provider."})
	// Transcribes is true if the tenant has a transcription provider.
	Transcribes = policy.NewBool("transcribes", false, policy.Setting[bool]{ServerSet: true, About: "reports whether the tenant has a transcription provider."})

	charsPerDay = policy.NewInt("translated_chars_per_day", 100_000, policy.Setting[int]{Unit: "characters", Min: 5000, Max: 10_000_000, Premium: true,
		About: "limits the characters that a user can translate per day. The default is about 2 hours of reading."})
	secondsPerDay = policy.NewInt("transcribed_seconds_per_day", 1800, policy.Setting[int]{Unit: "seconds", Min: 300, Max: 86_400,
		About: "limits the seconds of audio that a user can transcribe per day. The default allows 6 voice messages of the maximum " +
			"length."})

	translation   = policy.NewPurpose("translation", 1, "to send the text of messages you select to a translation service, without identifying you", Translates)
	transcription = policy.NewPurpose("transcription", 1,
		"to send the audio of voice messages and videos you select to a transcription service, without identifying you", Transcribes)

	quotas = entity.TableBy[pb.TranslationQuotaKey]()
)

func original(v *entity.View, req *pb.OriginalRequest) (*pb.OriginalResponse, error) {
	_, message, err := conversation.MessageForDownload(v, req.Seq)
	switch {
	case err != nil:
		return nil, err
	case message.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	}
	egress := conversation.NewEgressFilter(v)
	if err := egress.Check(v.Event(req.Seq), message); err != nil {
		return nil, err
	}
	voice := message.Content.GetVoice()
	video := message.Content.GetVideo()
	return &pb.OriginalResponse{
		Text:       egress.RedactedText(conversation.MaskSpoilers(message.Content)),
		Recording:  cmp.Or(voice.GetMedia(), video.GetMedia()).GetRef(),
		DurationMs: cmp.Or(voice.GetDurationMs(), video.GetDurationMs()),
	}, nil
}

func allowed(v *entity.View, req *pb.TranslationAllowedRequest) (*pb.TranslationAllowedResponse, error) {
	if (req.Voice || req.Automatic) && !user.HasPremiumFeatures(v) {
		return nil, errPremiumRequired
	}
	return &pb.TranslationAllowedResponse{Strict: user.IsMinor(v)}, requireConsent(v, req.Voice)
}

func requireConsent(v entity.Viewer, voice bool) error {
	switch {
	case voice && !user.Consented(v, transcription):
		return errTranscriptionConsentRequired
	case !voice && !user.Consented(v, translation):
		return errTranslationConsentRequired
	}
	return nil
}

// spend charges or refunds the quota. The quota row survives a withdrawal of consent, so that withdrawing
// cannot reset it.
func spend(tx *entity.Tx, req *pb.SpendTranslationRequest) (*pb.SpendTranslationResponse, error) {
	key := pb.TranslationQuotaKey{}
	most := user.Limit(tx, charsPerDay)
	if req.Voice {
		key.Kind = 1
		most = secondsPerDay.Of(tx)
	}
	row, counts := quotas.Get(tx, key)
	quota := user.DailyQuota(most)
	amount := int(req.Amount)
	if req.Back {
		if counts {
			quotas.Put(tx, key, &pb.TranslationQuota{Until: max(quota.UseMany(tx.Now(), row.Until, -amount), tx.Now().UnixMilli())})
		}
		return &pb.SpendTranslationResponse{}, nil
	}
	if err := requireConsent(tx, req.Voice); err != nil {
		return nil, err
	}
	until := quota.UseMany(tx.Now(), row.GetUntil(), amount)
	if until > tx.Now().Add(24*time.Hour).UnixMilli() {
		if req.Voice {
			return nil, errDailyTranscriptionLimitReached.With(most)
		}
		return nil, errDailyTranslationLimitReached.With(most)
	}
	quotas.Put(tx, key, &pb.TranslationQuota{Until: until})
	return &pb.SpendTranslationResponse{}, nil
}
