@echo off
rem Runs the command line on Windows. In a release archive this script is bin\flotilla.cmd and runs the jars in lib\.
rem FLOTILLA_JAVA_OPTS adds options for Java, FLOTILLA_LOG_LEVEL says how much it logs (server: WARN, else OFF).
rem No block in parentheses uses a path, because one like "Program Files (x86)" would end it.
setlocal EnableExtensions DisableDelayedExpansion

set "flotilla_jars=%~dp0..\lib\*"
if exist "%~dp0..\lib\flotilla-cli-*.jar" goto find_java
if not exist "%~dp0pom.xml" goto misplaced
set "flotilla_jars=%~dp0cli\target\classes;%~dp0cli\target\dependency\*"
if not exist "%~dp0cli\target\dependency\flotilla-server-*.jar" goto not_built

:find_java
set "flotilla_java=java.exe"
if not defined JAVA_HOME goto check_java
set "flotilla_home=%JAVA_HOME:"=%"
if exist "%flotilla_home%\bin\java.exe" set "flotilla_java=%flotilla_home%\bin\java.exe"

:check_java
rem A Java before 25 rejects the option of this call.
"%flotilla_java%" -XX:-UseCompactObjectHeaders --version >nul 2>&1
if not "%errorlevel%"=="0" goto no_java

set "flotilla_options=--enable-native-access=ALL-UNNAMED"
rem Java 25 rejects this option, and later ones warn without it.
"%flotilla_java%" --enable-final-field-mutation=ALL-UNNAMED --version >nul 2>&1
if "%errorlevel%"=="0" set "flotilla_options=%flotilla_options% --enable-final-field-mutation=ALL-UNNAMED"
if "%~1"=="simulate" set "flotilla_options=%flotilla_options% -ea:org.flotilladb..."
"%flotilla_java%" %flotilla_options% %FLOTILLA_JAVA_OPTS% -cp "%flotilla_jars%" org.flotilladb.server.cli.Main %*
exit /b %errorlevel%

:no_java
echo flotilla: "%flotilla_java%" is missing or too old; Flotilla needs Java 25 or newer: install it, and set JAVA_HOME to it 1>&2
exit /b 1

:not_built
echo flotilla: build it first, and again after each change. In "%~dp0" run: 1>&2
echo .\mvnw "-Dmaven.test.skip=true" -DincludeScope=runtime -pl cli -am package dependency:copy-dependencies 1>&2
exit /b 1

:misplaced
echo flotilla: there is nothing to run beside "%~dp0": put the folder bin of the release on the PATH instead of a copy of this script 1>&2
exit /b 1
