package profiles

import (
	"cmp"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// botSuffix ends the username of every bot, and of no user or chat, so that neither can pose as the other.
const botSuffix = "bot"

// botFatherUsername is reserved, because developers who come from Telegram would trust it with their tokens.
const botFatherUsername = "botfather"

// beforeRegisterBot claims the new bot's username.
func beforeRegisterBot(tx *entity.Tx, req *pb.RegisterBotRequest) error {
	if err := cmp.Or(validateStrictName(req.Username), validateName(tx, req.Username), validateBotName(tx, req.Settings)); err != nil {
		return err
	}
	if !strings.HasSuffix(strings.ToLower(req.Username), botSuffix) {
		return errInvalidBotUsername
	}
	if !take(tx, &pb.NameOwner{UserId: user.NextBotID(tx, req.Username)}) {
		return errUsernameTaken.With(req.Username)
	}
	return nil
}

func beforeChangeBot(tx *entity.Tx, req *pb.ChangeBotRequest) error {
	return validateBotName(tx, req.Settings)
}

func beforeSetBotProfile(tx *entity.Tx, req *pb.SetBotProfileRequest) error {
	if req.Name == nil {
		return nil
	}
	return validateBotName(tx, &pb.BotSettings{Name: *req.Name})
}

func validateBotName(v entity.Viewer, settings *pb.BotSettings) error {
	if strings.ContainsAny(settings.GetName(), markSymbols) {
		return errNameContainsBadge
	}
	return user.ValidateOwnNames(v, settings.GetName(), "")
}

// validateNewName checks a username that a user or chat wants to claim.
func validateNewName(v entity.Viewer, name string) error {
	if lower := strings.ToLower(name); user.BotsEnabled.Of(v) && (strings.HasSuffix(lower, botSuffix) || lower == botFatherUsername) {
		return cmp.Or[error](validateName(v, name), errUsernameReservedForBots)
	}
	return validateName(v, name)
}
