// Package job wraps the job objects of Windows, which stand in for process groups and their signals. It is empty on other systems.
package job
