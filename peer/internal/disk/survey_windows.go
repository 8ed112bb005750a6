package disk

import "hearsay/peer/internal/doctor"

// surveyOwners does not look: on Windows, only an attempt would tell who may use a file.
func surveyOwners(*doctor.Folder, string) {}
