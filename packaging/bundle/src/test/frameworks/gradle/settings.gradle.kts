include("linux")
