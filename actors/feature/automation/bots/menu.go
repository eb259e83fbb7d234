package bots

import (
	"encoding/binary"
	"fmt"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// Limits of a command list, as in Telegram.
	maxCommands                = 100
	maxCommandChars            = 32
	maxCommandDescriptionChars = 256
	// maxCommandLists limits the combinations of scope and language for which a bot stores commands.
	maxCommandLists = 10_000
	// allMembers is the member number under which the reply keyboard for everyone is stored.
	allMembers = 0
)

var (
	commands  = entity.TableBy[pb.BotCommandsKey]()     // on the bot
	keyboards = entity.TableBy[pb.CurrentKeyboardKey]() // on the conversation
)

func setCommands(tx *entity.Tx, req *pb.SetBotCommandsRequest) (*pb.SetBotCommandsResponse, error) {
	if _, err := user.RequireBot(tx); err != nil {
		return nil, err
	}
	if err := validateCommands(req.Commands); err != nil {
		return nil, err
	}
	bot := user.Bots.Edit(tx)
	key := commandsKey(tx, req.Scope)
	if commands.Has(tx, key) {
		commands.Delete(tx, key)
		bot.CommandLists--
	}
	if len(req.Commands) > 0 {
		commands.Put(tx, key, &pb.BotCommands{Commands: req.Commands})
		bot.CommandLists++
	}
	if bot.CommandLists > maxCommandLists {
		return nil, entity.ErrTooManyItems.With("scopes", maxCommandLists)
	}
	user.Bots.Put(tx, bot)
	return &pb.SetBotCommandsResponse{}, nil
}

func validateCommands(list []*pb.BotCommand) error {
	if len(list) > maxCommands {
		return entity.ErrTooManyItems.With("commands", maxCommands)
	}
	for _, c := range list {
		if !conversation.IsCommandName(c.GetCommand()) || len(c.Command) > maxCommandChars {
			return errInvalidBotCommand
		}
		if strings.TrimSpace(c.Description) == "" {
			return entity.ErrFieldRequired.With("description")
		}
		if err := conversation.ValidateTextField("description", c.Description, maxCommandDescriptionChars); err != nil {
			return err
		}
	}
	return nil
}

// commandsKey hashes a scope, so that the bot's rows identify no user or chat.
func commandsKey(v entity.Viewer, s *pb.BotCommandScope) pb.BotCommandsKey {
	hash := v.KeyedHash("bot command scope", fmt.Sprint(int32(s.GetType()), s.GetConversationId(), s.GetUser()), s.GetLanguage())
	return pb.BotCommandsKey{Scope: binary.BigEndian.Uint64(hash)}
}

func getCommands(v *entity.View, req *pb.GetBotCommandsRequest) (*pb.GetBotCommandsResponse, error) {
	for _, scope := range req.Scopes {
		if row, ok := commands.Get(v, commandsKey(v, scope)); ok {
			return &pb.GetBotCommandsResponse{Commands: row.Commands}, nil
		}
	}
	return &pb.GetBotCommandsResponse{}, nil
}

func menu(v *entity.View, req *pb.BotMenuRequest) (*pb.BotMenuResponse, error) {
	me, err := conversation.RequireMember(v)
	if err != nil || conversation.HidesMembers(v) {
		return &pb.BotMenuResponse{}, err
	}
	scopes := commandScopes(v, me, req.Language)
	resp := &pb.BotMenuResponse{Bots: entity.Each(v, conversation.CurrentBots(v), func(bot *pb.Member) *pb.BotMenuResponse_Entry {
		found := entity.AskOptional[*pb.GetBotCommandsResponse](v, &pb.GetBotCommandsRequest{Bot: v.Person(bot.UserId).Number, Scopes: scopes})
		return &pb.BotMenuResponse_Entry{BotId: bot.UserId, Commands: found.GetCommands(), ReadsMessages: conversation.BotReadsMessages(v, bot)}
	})}
	for _, bot := range resp.Bots { // The bots share one response.
		for entity.EncodedSize(bot) > entity.MaxPageBytes/len(resp.Bots) {
			bot.Commands = bot.Commands[:len(bot.Commands)/2]
		}
	}
	resp.Keyboard, resp.KeyboardSeq = currentKeyboard(v, me)
	return resp, nil
}

// commandScopes returns the scopes that apply to a member, narrowest first. See
// https://core.telegram.org/bots/api#determining-list-of-commands.
func commandScopes(v *entity.View, me *pb.Member, language string) (scopes []*pb.BotCommandScope) {
	add := func(applies bool, t pb.BotCommandScope_Type, chat, member uint64) {
		if applies {
			scopes = append(scopes,
				&pb.BotCommandScope{Type: t, ConversationId: chat, User: member, Language: language},
				&pb.BotCommandScope{Type: t, ConversationId: chat, User: member})
		}
	}
	chat := v.Self().ID
	isDirect := conversation.Of(v).Type == pb.Conversation_DIRECT
	isAdmin := me.Role >= pb.Role_ADMIN
	add(!isDirect, pb.BotCommandScope_CHAT_MEMBER, chat, v.Caller().Number)
	add(isAdmin, pb.BotCommandScope_CHAT_ADMINISTRATORS, chat, 0)
	add(true, pb.BotCommandScope_CHAT, chat, 0)
	add(isAdmin, pb.BotCommandScope_ALL_CHAT_ADMINISTRATORS, 0, 0)
	add(!isDirect, pb.BotCommandScope_ALL_GROUP_CHATS, 0, 0)
	add(isDirect, pb.BotCommandScope_ALL_PRIVATE_CHATS, 0, 0)
	add(true, pb.BotCommandScope_DEFAULT, 0, 0)
	return scopes
}

// currentKeyboard returns a member's reply keyboard and its message. The keyboard ends when that message is
// deleted or its bot leaves.
func currentKeyboard(v *entity.View, me *pb.Member) (*pb.ReplyMarkup, uint64) {
	shared, _ := keyboards.Get(v, pb.CurrentKeyboardKey{Member: allMembers})
	own, _ := keyboards.Get(v, pb.CurrentKeyboardKey{Member: me.Number})
	e, sent, err := conversation.Message(v, max(shared.GetSeq(), own.GetSeq()))
	if err != nil || sent.Markup.GetKind() != pb.ReplyMarkup_REPLY_KEYBOARD {
		return nil, 0
	}
	if _, isMember := conversation.Member(v, sent.Markup.BotId); !isMember {
		return nil, 0
	}
	return sent.Markup, e.Seq
}

// updateKeyboards records a new message whose markup sets or removes reply keyboards.
func updateKeyboards(tx *entity.Tx, sent *pb.MessageSent) {
	set := func(member uint32) {
		keyboards.Put(tx, pb.CurrentKeyboardKey{Member: member}, &pb.CurrentKeyboard{Seq: tx.Head().Message})
	}
	switch {
	case sent.Markup.Kind == pb.ReplyMarkup_INLINE_KEYBOARD:
	case !sent.Markup.Selective || conversation.Of(tx).Type == pb.Conversation_DIRECT:
		set(allMembers)
	default:
		for _, id := range append(conversation.MentionedUsers(sent), conversation.RepliedAuthor(tx, sent)) {
			if m, isMember := conversation.Member(tx, id); isMember {
				set(m.Number)
			}
		}
	}
}
