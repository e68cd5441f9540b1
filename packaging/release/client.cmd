@echo off
rem Starts the client that has this file's name, with Java 25 or later from JAVA_HOME or the PATH.
setlocal
set "program=java"
if defined JAVA_HOME set "program=%JAVA_HOME%\bin\java"
"%program%" -cp "%~dp0lib\%~n0\*" "@%~dp0lib\%~n0\java.args" %*
exit /b %errorlevel%
