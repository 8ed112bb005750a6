// Package docs is the manual. Its only code is the tests that compare the pages with the programs.
package docs
