package profiles

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// checkCorrection lets staff see a validation error before they close a rights request.
func checkCorrection(v *entity.View, req *pb.CheckProfileCorrectionRequest) (*pb.DataRightsResponse, error) {
	_, err := corrected(v, req.Correction)
	return &pb.DataRightsResponse{}, err
}

func correct(tx *entity.Tx, req *pb.CorrectProfileRequest) (*pb.DataRightsResponse, error) {
	p, err := corrected(tx, req.Correction)
	if err != nil {
		return nil, err
	}
	user.Profiles.Put(tx, p)
	tx.Emit(&pb.ProfileChanged{})
	return &pb.DataRightsResponse{}, nil
}

func corrected(v entity.Viewer, c *pb.ProfileCorrection) (*pb.Profile, error) {
	if c == nil {
		return nil, entity.ErrFieldRequired.With("correction")
	}
	return changed(v, &pb.ChangeProfileRequest{FirstName: c.FirstName, LastName: c.LastName, Bio: c.Bio, Gender: c.Gender})
}
