package user

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Only the files feature writes to these tables.
var (
	Files          = entity.TableBy[pb.OwnFileKey]()          // the user's uploads
	EncryptedFiles = entity.TableBy[pb.OwnEncryptedFileKey]() // the attachments that the user sent in encrypted chats
)

// HasFiles reports whether the user has any files.
func HasFiles(v entity.Viewer) bool {
	return Files.Any(v, nil) || EncryptedFiles.Any(v, nil)
}
