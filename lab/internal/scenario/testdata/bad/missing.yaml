name: "  "
options: {serve: 2}
