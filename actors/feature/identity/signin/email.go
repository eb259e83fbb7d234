package signin

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// storeEmail keeps the encrypted address of the user's sign-in email. Each sign-in by email stores it again,
// which repairs it after the server's key was replaced. A recovery address is used only for recovery, so it
// is never stored.
//
// The address is encrypted rather than hashed, because an incident notice must reach users who no longer open the
// app.
func storeEmail(tx *entity.Tx, p *pb.VerifiedProof) {
	if p.EncryptedEmail != "" && p.Credential.Method == pb.Credential_MAIL && owns(tx, p) {
		user.Emails.Put(tx, &pb.EmailAddress{Address: p.EncryptedEmail, Name: p.Credential.Name})
	}
}

// deleteEmailOnCredentialsChanged deletes the address when its credential is removed or replaced.
func deleteEmailOnCredentialsChanged(tx *entity.Tx, _ *pb.CredentialsChanged) error {
	if email, ok := user.Emails.Get(tx); ok && email.Name != user.Credential(tx, pb.Credential_MAIL).GetName() {
		user.Emails.Delete(tx)
	}
	return nil
}
