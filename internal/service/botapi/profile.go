package botapi

import "kith.example/actors/pb"

// Many bots call the methods in this file when they start, and exit if one fails.

type profileParams struct {
	Name             string `json:"name"`
	Description      string `json:"description"`
	ShortDescription string `json:"short_description"`
	LanguageCode     string `json:"language_code"`
}

func setMyName(r *request, p *profileParams) (bool, error) {
	return true, r.setProfile(p.LanguageCode, &pb.SetBotProfileRequest{Name: &p.Name})
}

func setMyDescription(r *request, p *profileParams) (bool, error) {
	return true, r.setProfile(p.LanguageCode, &pb.SetBotProfileRequest{Description: &p.Description})
}

func setMyShortDescription(r *request, p *profileParams) (bool, error) {
	return true, r.setProfile(p.LanguageCode, &pb.SetBotProfileRequest{ShortDescription: &p.ShortDescription})
}

// setProfile discards translations, because a profile is the same in every language.
func (r *request) setProfile(language string, req *pb.SetBotProfileRequest) error {
	if language != "" {
		return nil
	}
	_, err := call[*pb.SetBotProfileResponse](r, req)
	return err
}

func getMyName(r *request, _ *noParams) (map[string]string, error) {
	return map[string]string{"name": r.bot.user().FirstName}, nil
}

func getMyDescription(r *request, _ *noParams) (map[string]string, error) {
	return map[string]string{"description": r.bot.Info.Settings.GetDescription()}, nil
}

func getMyShortDescription(r *request, _ *noParams) (map[string]string, error) {
	return map[string]string{"short_description": r.bot.Bio}, nil
}

// A MenuButton is the button next to the composer. In Kith, it always lists the bot's commands.
type MenuButton struct {
	Type string `json:"type"`
}

type menuButtonParams struct {
	MenuButton MenuButton `json:"menu_button"`
}

func setChatMenuButton(_ *request, p *menuButtonParams) (bool, error) {
	switch p.MenuButton.Type {
	case "", "default", "commands":
		return true, nil
	}
	return false, unsupported("this type of menu button")
}

func getChatMenuButton(*request, *noParams) (MenuButton, error) { return MenuButton{"commands"}, nil }
