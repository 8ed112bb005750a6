name: One
---
name: Two
