package disk

import "hearsay/internal/core/doctor"

// surveyOwners does nothing on Windows, where only an attempt to open a file shows whether the user has access.
func surveyOwners(*doctor.Folder, string) {}
