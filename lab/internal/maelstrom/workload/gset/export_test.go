package gset

var ListEntries = listEntries
