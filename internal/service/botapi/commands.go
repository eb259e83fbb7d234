package botapi

import (
	"regexp"
	"strings"

	"kith.example/actors/pb"
)

// commandScopeParams select one of a bot's command lists.
type commandScopeParams struct {
	Scope struct {
		Type   string `json:"type"`
		ChatID chatID `json:"chat_id"`
		UserID int64  `json:"user_id"`
	} `json:"scope"`
	LanguageCode string `json:"language_code"`
}

type setMyCommandsParams struct {
	commandScopeParams
	Commands []BotCommand `json:"commands"`
}

func setMyCommands(r *request, p *setMyCommandsParams) (bool, error) {
	scope, err := r.commandScope(&p.commandScopeParams)
	if err != nil {
		return false, err
	}
	req := &pb.SetBotCommandsRequest{Scope: scope}
	for _, c := range p.Commands {
		name := strings.TrimPrefix(strings.TrimSpace(c.Command), "/")
		req.Commands = append(req.Commands, &pb.BotCommand{Command: name, Description: strings.TrimSpace(c.Description)})
	}
	_, err = call[*pb.SetBotCommandsResponse](r, req)
	return true, err
}

func deleteMyCommands(r *request, p *commandScopeParams) (bool, error) {
	return setMyCommands(r, &setMyCommandsParams{commandScopeParams: *p})
}

func getMyCommands(r *request, p *commandScopeParams) ([]BotCommand, error) {
	scope, err := r.commandScope(p)
	if err != nil {
		return nil, err
	}
	found, err := call[*pb.GetBotCommandsResponse](r, &pb.GetBotCommandsRequest{Bot: r.bot.caller.Number, Scopes: []*pb.BotCommandScope{scope}})
	commands := []BotCommand{}
	for _, c := range found.GetCommands() {
		commands = append(commands, BotCommand{c.Command, c.Description})
	}
	return commands, err
}

var languageCode = regexp.MustCompile(`^([a-z]{2})?$`)

func (r *request) commandScope(p *commandScopeParams) (*pb.BotCommandScope, error) {
	kind, known := pb.BotCommandScope_Type_value[strings.ToUpper(p.Scope.Type)]
	scope := &pb.BotCommandScope{Type: pb.BotCommandScope_Type(kind), Language: p.LanguageCode}
	switch {
	case !known && p.Scope.Type != "":
		return nil, badRequest("can't parse BotCommandScope: Unsupported type specified")
	case !languageCode.MatchString(p.LanguageCode):
		return nil, badRequest("invalid language code specified")
	case scope.Type < pb.BotCommandScope_CHAT:
		return scope, nil
	case scope.Type == pb.BotCommandScope_CHAT_MEMBER:
		if !isEntityNumber(p.Scope.UserID) {
			return nil, errUserNotFound
		}
		scope.User = uint64(p.Scope.UserID)
	}
	chat, err := r.resolveChat(p.Scope.ChatID)
	if err != nil {
		return nil, err
	}
	scope.ConversationId = chat.conversation
	_, err = call[*pb.BotChat](r, &pb.BotReadChatRequest{ConversationId: chat.conversation}) // The bot must know the chat.
	return scope, err
}
