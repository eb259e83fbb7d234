package folders

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errFolderNotFound = entity.DefineError(entity.NotFound, "folder_not_found",
		"this folder does not exist")
	errFolderChatNotFound = entity.DefineError(entity.NotFound, "folder_chat_not_found",
		"a folder can contain only chats from your chat list")
	errTooManyFolders = entity.DefineError(entity.TooLarge, "too_many_folders",
		"you can have at most {limit} folders; delete one first")
	errTooManyFolderChats = entity.DefineError(entity.TooLarge, "too_many_folder_chats",
		"a folder can include or exclude at most {limit} individual chats")
)
